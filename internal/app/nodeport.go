package app

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
)

// nodePort is how the other nodes reach this one, and it them. A node alone listens
// when it has an address for it.
func (c *Config) nodePort(cfg *cluster.Config) error {
	cfg.Join, cfg.JoinNonvoter, cfg.NonvoterPatience = c.Join, c.Nonvoter, c.NonvoterTimeout
	cfg.Listen, cfg.Advertise = c.RaftListen, c.Advertise
	if c.RaftListen == "" {
		for _, p := range cfg.Peers {
			if p.ID == cfg.NodeID {
				cfg.Listen = p.Address // where the others look for it
			}
		}
	}
	if len(cfg.Peers) > 0 && len(c.Join) > 0 {
		return fmt.Errorf("set the peers that found the cluster, or the nodes to join, not both")
	}
	if files := [...]string{c.NodeTLSCert, c.NodeTLSKey, c.NodeTLSCA}; files != [3]string{} {
		for _, f := range files {
			if f == "" {
				return fmt.Errorf("TLS between nodes needs a certificate, its key and the CA")
			}
		}
		cfg.TLS = &cluster.TLSConfig{CertFile: c.NodeTLSCert, KeyFile: c.NodeTLSKey, CAFile: c.NodeTLSCA}
	}
	var err error
	if cfg.JoinSecrets, err = ReadSecrets("join secret", c.JoinSecret, c.JoinSecretFile); err != nil {
		return err
	}
	return c.checkPlain(cfg)
}

// flagOf is the flag that sets a field of the cluster's configuration.
var flagOf = map[string]string{
	"node_id": "--node-id", "data_dir": "--data", "listen": "--raft-listen", "advertise": "--advertise",
	"peers": "--peers", "join": "--join", "join_secret": "--join-secret-file", "nonvoter_patience": "--nonvoter-timeout",
	"snapshot_entries": "--snapshot-entries", "snapshot_bytes": "--snapshot-bytes", "snapshot_interval": "--snapshot-interval",
	"trailing_entries": "--trailing-entries", "append_entries": "--append-entries", "log_retention": "--log-retention",
}

// byFlag says what is wrong with the cluster's configuration in terms of flags.
func byFlag(err error) error {
	var e *decision.Error
	if !errors.As(err, &e) || len(e.Details) == 0 {
		return err
	}
	var text []string
	for _, d := range e.Details {
		field, _, _ := strings.Cut(d.Path, "[")
		flag, ok := flagOf[field]
		if !ok {
			flag = d.Path
		}
		text = append(text, flag+": "+strings.ReplaceAll(d.Message, "snapshot_entries", flagOf["snapshot_entries"]))
	}
	return errors.New(strings.Join(text, "; "))
}

// checkPlain refuses a node port that strangers could join through.
func (c *Config) checkPlain(cfg *cluster.Config) error {
	address := cfg.PlainAddress()
	switch {
	case address == "":
		return nil
	case !c.NodeInsecure:
		return fmt.Errorf("the nodes would talk without TLS beyond this machine, at %s: give --node-tls-cert, --node-tls-key and --node-tls-ca (praetor cluster certs makes them), or --node-insecure and a join secret", address)
	case len(cfg.JoinSecrets) == 0:
		return fmt.Errorf("without TLS anybody who reaches the node port at %s could join the cluster: give every node the same --join-secret-file", address)
	}
	return nil
}

// ReadSecrets returns the secrets of a setting or its file, one a line; none when
// neither is set.
func ReadSecrets(what, value, file string) ([]string, error) {
	if file != "" {
		if value != "" {
			return nil, fmt.Errorf("set the %s or its file, not both", what)
		}
		b, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", what, err)
		}
		value = string(b)
	}
	value = strings.TrimSpace(value)
	comments := file != "" || strings.Contains(value, "\n") // a secret alone in a variable may begin with #
	var secrets []string
	for line := range strings.Lines(strings.TrimPrefix(value, "\ufeff")) {
		if line = strings.TrimSpace(line); line != "" && (line[0] != '#' || !comments) {
			secrets = append(secrets, line)
		}
	}
	if comments && len(secrets) == 0 {
		return nil, fmt.Errorf("%s: %s is empty, apart from lines that begin with #", what, cmp.Or(file, "the setting"))
	}
	return secrets, nil
}
