package machine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/part/lake"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/part/webhook"
	"github.com/praetor-engine/praetor/internal/state"
)

// A tenant must not fill a node with things that nobody counts. A new kind of command is either Growing,
// and then Quota.measure in engine/core or an actor counts what it stores, or it gets a place here.
// Remember that an editor may have 20 sandboxes, each with bounds of its own.
func TestEveryKindIsCountedOrBounded(t *testing.T) {
	bounds := map[string][]command.Kind{
		"counted, and needs room if it is large (stored in engine/core)": {
			command.KindCreateKey, command.KindUpdateOptimization, command.KindTransition,
		},
		"counted, and its use case asks Memory.Fits": {
			command.KindUpdateModel, command.KindInstallTraining, command.KindRestoreVersion, command.KindUpdateExperiment,
		},
		"changes what is counted, within that thing's bounds": {
			command.KindUpdateOutcomeType, command.KindAdapt, command.KindResetLearning, command.KindResetInput,
			command.KindAssignCustomers, command.KindPromoteChallenger, command.KindNameOffers, command.KindInstallOptimizationTraining,
		},
		"a bounded amount for each model or optimization": {
			command.KindSetDecisionLog, command.KindObserve, command.KindDrifted, command.KindChangeAlerts, command.KindSnoozeAlert,
			command.KindCreateOptimizationModel, command.KindBeginOptimizationTraining, command.KindEndOptimizationTraining,
		},
		"20 webhooks with fields of bounded length": {webhook.KindUpdate, webhook.KindReport},
		"removes": {
			command.KindDeleteTenant, command.KindRevokeKey, command.KindDeleteOutcomeType, command.KindDeleteModel, command.KindDeleteExperiment,
			command.KindDeleteOptimizationModel, command.KindForgetVisitors, command.KindDeleteConnection, command.KindDeleteWarehouseMetric,
			command.KindEraseCustomer, command.KindUndoImport, webhook.KindDelete,
		},
		"the operator's or the cluster's own": {
			command.KindSetSettings, command.KindOperate, command.KindMoveTenant, command.KindLeap, command.KindDigest, command.KindCheck,
			command.KindReport, lake.KindOpen, lake.KindClose, lake.KindMove, loss.KindReport, loss.KindAbsence,
		},
	}
	listed := map[command.Kind]bool{}
	for _, kinds := range bounds {
		for _, kind := range kinds {
			listed[kind] = true
		}
	}
	for kind := range commands(state.NewParts()) {
		if GrowthOf(kind).Grows == listed[kind] {
			t.Errorf("command kind %d must either be Growing or have a bound in this test", kind)
		}
	}
}
