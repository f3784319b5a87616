package main

import "testing"

func (f etcdFixture) testQoS(t *testing.T) {
	for _, step := range [][2]string{
		{"class list main", "has no classes"},
		{"preset add main events", "error: --enable-gateway"},
		{"preset add main events --enable-gateway", "Set preset events of EtcdCluster main."},
		{"preset add main pods", `error: preset "pods" is unknown`},
		{"preset list main", "true"},
		{"rule list main", "keys>1000"},
		{"rule delete main events-scan", "error: belongs to a preset"},
		{"class add main slow", "error: set qps, maxInFlight or both"},
		{"rule add main big --class slow", `error: class "slow" does not exist`},
		{"class add main slow --qps 2 --observe-only", "Set class slow"},
		{"class list main", "observe"},
		{"rule add main big --class slow --response-size-above ten", "error: is not a size"},
		{"rule add main big --class slow --operation compact", "error: is unknown"},
		{"rule add main big --class slow --prefix /a,b --operation range --response-size-above 10Mi", "Set rule big"},
		{"rule list main", "response>10Mi"},
		{"rule list main -o json", `"/a,b"`},
		{"class delete main slow", "error: used by rule big"},
		{"rule delete main big", "Deleted rule big"},
		{"class delete main slow", "Deleted class slow"},
		{"preset delete main Events", "Deleted preset"},
		{"rule list main", "has no rules"},
	} {
		f.check(t, map[string]string{"qos " + step[0]: step[1]})
	}
}
