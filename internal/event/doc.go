// Package event is what a tenant's other systems are notified of: a bounded log of
// events that is made of the replicated log, the same on every node.
//
// An event stands for a change that somebody outside may act on: a family has
// another champion, an experiment ended, a model was trained. Package machine hands
// over what every command changed, as the audit log has it; [Derive] makes the
// events of it; a [Store] keeps the newest of each tenant. Nothing here knows a
// clock, a node or a network, so that replicas have the same events under the same
// ids, and a reader goes on at any node.
package event
