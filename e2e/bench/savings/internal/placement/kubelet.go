package placement

// advance sets every pod's usage and requests to those of a step. Pods that do not grow are updated first, because a
// kubelet retries a deferred resize when another pod frees capacity.
func (c *cluster) advance(step int, cpuFactor float64) {
	var growing []*pod
	for _, p := range c.pods {
		switch s := &p.component.Samples[step]; {
		case *s == Sample{}:
			c.deletePod(p)
		case s.Requests.CPU > p.requests[CPU] || s.Requests.Memory > p.requests[Memory]:
			growing = append(growing, p)
		default:
			c.updatePod(p, s, cpuFactor)
		}
	}
	for _, p := range growing {
		c.updatePod(p, &p.component.Samples[step], cpuFactor)
	}
}

func (c *cluster) deletePod(p *pod) {
	if p.exists {
		p.bind(nil)
		p.exists, c.pending = false, without(c.pending, p)
	}
}

// updatePod creates a pod or resizes it in place. If its node lacks the capacity, it is recreated with the new size.
func (c *cluster) updatePod(p *pod, s *Sample, cpuFactor float64) {
	n := p.node
	if n != nil {
		n.account(p, -1)
	}
	p.meanCPU = s.MeanCPU
	p.used = Resources{CPU: int64(float64(s.Used.CPU) * cpuFactor), Memory: s.Used.Memory}
	p.requests = Resources{CPU: min(s.Requests.CPU, c.capacity[CPU]), Memory: min(s.Requests.Memory, c.capacity[Memory]), Pods: 1}
	if p.component.Etcd {
		p.requests[Volumes] = 1
	}
	if !p.exists {
		p.exists, c.pending = true, append(c.pending, p)
	}
	if n == nil {
		return
	}
	n.account(p, 1)
	if !n.requested.within(&c.capacity) {
		p.bind(nil)
		c.pending = append(c.pending, p)
		c.moves.Resize++
	}
}
