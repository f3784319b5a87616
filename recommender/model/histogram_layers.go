package model

import (
	"fmt"
	"math"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/util"
)

// VPA's checkpoint format rounds bucket weights to 1/10,000 of the largest. With a checkpoint every few minutes, that
// loses small weights and stops others from decaying. So a histogram is saved as several layers, each of which holds
// the rounding remainder of the layers before it.
const (
	maxLayers = 3
	// layerShare is the part of each rounded weight that goes into a layer. It keeps the remainder from being negative.
	layerShare = 0.98
)

// layer is a part of a histogram's weights.
type layer struct {
	unit    float64 // histogram weight of one unit
	buckets []bucket
}

type bucket struct {
	index  uint8
	weight uint16 // in units
}

// splitIntoLayers returns layers whose sum differs from h by at most 1e-7 of its largest weight.
func splitIntoLayers(h util.Histogram, r Resource) (layers []layer, reference time.Time) {
	remainder := util.NewDecayingHistogram(histogramOptions[r], halfLife)
	remainder.Merge(h)
	for i := range maxLayers {
		saved, err := remainder.SaveToChekpoint()
		if err != nil || remainder.IsEmpty() {
			break
		}
		share := layerShare
		if i == maxLayers-1 {
			share = 1
		}
		reference = saved.ReferenceTimestamp.Time
		l := layerOf(saved, share)
		l.subtractFrom(remainder, r, reference)
		layers = append(layers, l)
	}
	return layers, reference
}

func layerOf(saved *vpav1.HistogramCheckpoint, share float64) layer {
	var sum float64
	l := layer{buckets: make([]bucket, 0, len(saved.BucketWeights))}
	for index, weight := range saved.BucketWeights {
		sum += float64(weight)
		if kept := uint16(float64(weight) * share); kept > 0 {
			l.buckets = append(l.buckets, bucket{uint8(index), kept})
		}
	}
	l.unit = saved.TotalWeight / sum
	slices.SortFunc(l.buckets, func(a, b bucket) int { return int(a.index) - int(b.index) })
	return l
}

func (l layer) subtractFrom(h util.Histogram, r Resource, reference time.Time) {
	for _, b := range l.buckets {
		start := histogramOptions[r].GetBucketStart(int(b.index))
		h.SubtractSample(start*(1+bucketOffset)+bucketOffset*firstBucketSize[r], float64(b.weight)*l.unit, reference)
	}
}

// bucketOffset moves a bucket's lower bound safely inside it. A bucket's width is at least 5% of that bound.
const bucketOffset = 0.01

var firstBucketSize = [Resources]float64{CPU: firstCPU, Memory: firstMemory}

// joinLayers is the inverse of splitIntoLayers.
func joinLayers(layers []layer, reference time.Time, r Resource) (util.Histogram, error) {
	h := util.NewDecayingHistogram(histogramOptions[r], halfLife)
	for _, l := range layers {
		saved := &vpav1.HistogramCheckpoint{ReferenceTimestamp: metav1.NewTime(reference), BucketWeights: map[int]uint32{}}
		for _, b := range l.buckets {
			saved.BucketWeights[int(b.index)] = uint32(b.weight)
			saved.TotalWeight += float64(b.weight) * l.unit
		}
		if math.IsNaN(saved.TotalWeight) || math.IsInf(saved.TotalWeight, 0) {
			return nil, fmt.Errorf("%v histogram has an invalid total weight of %v", r, saved.TotalWeight)
		}
		if err := h.LoadFromCheckpoint(saved); err != nil {
			return nil, fmt.Errorf("loading the %v histogram: %w", r, err)
		}
	}
	return h, nil
}
