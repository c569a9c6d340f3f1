package node

import "testing"

func TestTheDemoIgnoresTheSettingsOfANode(t *testing.T) {
	t.Setenv("PRAETOR_LAKE", "s3://production/lake")
	t.Setenv("PRAETOR_BACKUP_DIR", "s3://production/backups")
	c, err := defaults()
	if err != nil || c.Lake != "" || c.BackupDir != "" || c.LakeEvery == 0 {
		t.Errorf("got the lake %q every %v, backups in %q, error %v; want the defaults", c.Lake, c.LakeEvery, c.BackupDir, err)
	}
}
