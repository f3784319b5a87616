// Package mirror keeps a standby copy of an etcd cluster.
//
// An Agent copies keys through etcd's API. It stores all its state in the target, and relies on three rules:
//
//   - Every write is a transaction that requires the owner key to be the one that this replica wrote. A replica that
//     was replaced, or whose mirror was promoted, therefore cannot change a key, however late its request arrives.
//   - A checkpoint is written in the same transaction as the changes that it covers.
//   - The target's revision starts far above the source's, so no revision of the standby is below one of the source.
//
// A Learner instead adds a stock etcd to the source as a non-voting member, reports its lag, and serves its database.
package mirror
