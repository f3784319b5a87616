// Package replay takes one component through time: what it needed is given step by step, and the decisions that the cluster-scaler would have made are
// made by plan.Decide and carried out, so that each changes what comes after it.
//
// It owns what lies between two decisions: what a source would have read, kills where more memory is needed than there is, what records would remember,
// and the sums of it all. It decides nothing itself, reads no clock, and the same needs give the same bytes. A year of a component in steps of five
// minutes takes a tenth of a second.
//
//	run := replay.New(replay.Component{Name: "etcd", Quorum: true, Replicas: 3, Size: size}, replay.Config{
//		From: from, Policy: replay.Always(plan.Defaults()), Profile: recommender,
//	})
//	for _, need := range history {
//		step := run.Go(5*time.Minute, need) // what happened: size, kills, changes, what was held, what a dry run would have done
//	}
//	totals := run.Totals()
//
// How near it is to a real cluster-scaler: it looks at the end of each step, at each kill, and where usage is above a threshold as soon as that has
// lasted, and again as soon as a decision asks for it; so a step may be minutes or an hour long. A new size is there at once. All replicas have what the
// hungriest one needs, and that one is killed. What no history tells is taken for unknown, as the cluster-scaler does: probes, nodes, the programs' own
// metrics. CPU boosts are left out, because they change no size. No growth is held for want of room on a node, nor CPU because it would not help, and the number of replicas stays as it is.
package replay
