// Package plan decides the next step for an etcd cluster and computes its status. It does no I/O.
//
// Every decision follows from etcd's member list and from objects in the API server, so the operator may stop after any
// action. These rules keep acknowledged writes safe:
//
//   - A voter is removed only while a quorum of other voters, or every voter, has just served a linearizable read.
//   - A volume is deleted only while its ordinal has no vote, and a quorum serves the recorded data.
//   - An empty member can start only as the one learner that the join ConfigMap names, and that ConfigMap is deleted
//     before the learner gets a vote.
package plan
