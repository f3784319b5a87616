package exposition

import (
	"container/heap"
	"context"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/internal/timeutil"
)

const (
	often    = 20                    // times as often as others are those asked that are in trouble
	soonest  = 15 * time.Second      // until one in trouble is asked again
	calm     = time.Minute           // until one of a small fleet is asked again that is not
	again    = 30 * time.Second      // until the second answer of a pair
	near     = maxRateWindow * 4 / 5 // after so long the next answer can still be compared with the last one, though it comes late
	backOff  = 30 * time.Second      // after the first question without an answer; doubled each time
	backMost = time.Hour
	gone     = 10 * time.Minute // nobody has wanted it for so long
	guess    = 5 << 20          // bytes of an answer that was never given
	parallel = 16               // questions of one source at a time
	doubtful = parallel / 2     // of them, those to programs that did not answer last: slow ones leave room for the others
)

// Budget is what all answers of a fleet may have in bytes a second.
type Budget struct {
	rate   float64
	mu     sync.Mutex
	free   time.Time // when all is paid for
	burden float64   // weights of all who are asked, whatever source asks them
}

// NewBudget makes one of so many bytes a second.
func NewBudget(perSecond int64) *Budget { return &Budget{rate: float64(perSecond)} }

// spend takes bytes, or gives them back, and tells when the next question may be asked.
func (p *Budget) spend(now time.Time, bytes int64) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if bytes != 0 && p.free.Before(now) {
		p.free = now
	}
	p.free = p.free.Add(time.Duration(float64(bytes) / p.rate * float64(time.Second)))
	return p.free
}

// load adds weight, or takes it away.
func (p *Budget) load(weight float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.burden += weight
}

// round is the time between two answers of so many bytes, where nobody is in a hurry, that the purse can pay for with all others. It grows with their
// root: of all ways to spend the same bytes that is the one in which programs wait least together, and one that tells much takes little from the others.
func (p *Budget) round(bytes int64) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Duration(p.burden * math.Sqrt(float64(bytes)) / p.rate * float64(time.Second))
}

// Scheduler is who is asked when. Each has its turn after a time that grows with what all of them tell, so that the purse is enough; who is in trouble has
// it 20 times as often, and who does not answer more and more seldom. Where turns are too far apart for two answers to be compared, answers come in pairs,
// and pairs half as often. Nobody is asked twice at a time.
type Scheduler[T any] struct {
	clock clock.Clock
	purse *Budget
	dice  func() float64 // from 0 to 1

	minTroubled, minCalm time.Duration // the shortest intervals

	mu     sync.Mutex
	known  map[string]*turn[T]
	lines  [3]line[T]
	asking int // how many are asked now
	slow   int // of them, those that did not answer last
	news   chan struct{}
}

// Lines of those who wait. Whoever is due in the first one is asked before all others, however late those are: a fleet may take hours.
const (
	hurried = iota // in trouble, or to be compared with an answer of a moment ago
	doubted        // those that did not answer last: they are few at a time, and cost little
	calmly
)

type turn[T any] struct {
	id       string
	whom     T
	due      time.Time
	asked    time.Time // when last; zero if never
	told     time.Time // when it answered last; zero if never
	wanted   time.Time // when last
	bytes    int64
	failures int
	trouble  bool
	second   bool // of a pair
	busy     bool
	at       int // in its line
}

// NewScheduler makes turns that pay from the purse, which may have others that pay from it.
func NewScheduler[T any](clock clock.Clock, purse *Budget) *Scheduler[T] {
	return &Scheduler[T]{
		clock: clock, purse: purse, dice: rand.Float64, known: map[string]*turn[T]{}, news: make(chan struct{}, 1),
		minTroubled: soonest, minCalm: calm,
	}
}

// AtMostEvery replaces the shortest intervals between two scrapes of a target; the purse can still lengthen them. Call
// it before any other method.
func (t *Scheduler[T]) AtMostEvery(interval time.Duration) *Scheduler[T] {
	t.minTroubled, t.minCalm = interval, interval
	return t
}

// Want says that somebody is to be asked, and whether they are in trouble. It has to be said again and again, or they are forgotten. It never waits.
func (t *Scheduler[T]) Want(id string, whom T, trouble bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	one := t.known[id]
	if one == nil {
		id = strings.Clone(id) // or it would hold the whole object that it was read from
		one = &turn[T]{id: id, due: now, bytes: guess, trouble: trouble}
		t.known[id] = one
		t.purse.load(one.weight())
		if !trouble { // a fleet that is new does not come all at once
			one.due = now.Add(time.Duration(t.dice() * float64(t.purse.round(one.bytes))))
		}
		heap.Push(t.line(one), one)
	}
	one.whom, one.wanted = whom, now
	if one.trouble != trouble {
		t.turn(one, trouble)
	}
	if !one.busy && one.at == 0 {
		t.tell()
	}
}

// turn somebody to trouble, or to calm.
func (t *Scheduler[T]) turn(one *turn[T], trouble bool) {
	if !one.busy {
		heap.Remove(t.line(one), one.at)
		defer func() { heap.Push(t.line(one), one) }()
	}
	t.purse.load(-one.weight())
	one.trouble = trouble
	t.purse.load(one.weight())
	if trouble && one.failures == 0 {
		one.due = timeutil.Earlier(one.due, one.asked.Add(t.pause(one)))
	}
}

// tell those who wait that there may be somebody to ask earlier than they think.
func (t *Scheduler[T]) tell() {
	select {
	case t.news <- struct{}{}:
	default:
	}
}

// Serve asks whoever has their turn until the context ends.
func (t *Scheduler[T]) Serve(ctx context.Context, ask func(context.Context, T) (size int64, err error)) {
	var work sync.WaitGroup
	defer work.Wait()
	for ctx.Err() == nil {
		one, wait := t.next()
		if one == nil {
			t.rest(ctx, wait)
			continue
		}
		t.mu.Lock()
		whom := one.whom // Want writes it at any time
		t.mu.Unlock()
		work.Go(func() {
			size, err := ask(ctx, whom)
			t.done(one, size, err == nil)
		})
	}
}

func (t *Scheduler[T]) rest(ctx context.Context, wait time.Duration) {
	timer := t.clock.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-t.news:
	case <-timer.C():
	}
}

// next takes whoever has their turn now, or tells how long to wait.
func (t *Scheduler[T]) next() (*turn[T], time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	if free := t.purse.spend(now, 0); free.After(now) {
		return nil, free.Sub(now)
	}
	wait := gone
	if t.asking >= parallel {
		return nil, wait
	}
	for i := range t.lines {
		if len(t.lines[i]) == 0 || i == doubted && t.slow >= doubtful {
			continue
		}
		one := t.lines[i][0]
		if now.Sub(one.wanted) > gone {
			t.forget(one)
			return nil, 0
		}
		if one.due.After(now) {
			wait = min(wait, one.due.Sub(now))
			continue
		}
		heap.Pop(&t.lines[i])
		one.busy, one.asked = true, now
		t.count(one, 1)
		t.purse.spend(now, one.bytes)
		return one, 0
	}
	return nil, wait
}

func (t *Scheduler[T]) forget(one *turn[T]) {
	heap.Remove(t.line(one), one.at)
	delete(t.known, one.id)
	t.purse.load(-one.weight())
}

// done says what it cost, and gives the next turn.
func (t *Scheduler[T]) done(one *turn[T], size int64, answered bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	t.count(one, -1)
	t.purse.spend(now, size-one.bytes)
	t.purse.load(-one.weight())
	one.bytes, one.failures, one.busy = size, one.failures+1, false
	if answered {
		one.failures = 0
	}
	t.purse.load(one.weight())
	one.due = now.Add(t.after(one, now))
	if answered {
		one.told = now
	}
	heap.Push(t.line(one), one)
	t.tell()
}

// after is the time from an answer, or from none, to the next question.
func (t *Scheduler[T]) after(one *turn[T], now time.Time) time.Duration {
	pause := t.pause(one)
	if one.failures > 0 {
		one.second = false
		return pause
	}
	far, alone := pause > near, now.Sub(one.told) > maxRateWindow
	one.second = !one.second && alone && (far || one.trouble || !one.told.IsZero())
	if one.second {
		return min(pause, again)
	}
	if far {
		return 2 * pause
	}
	return pause
}

// pause is the time until somebody's next turn.
func (t *Scheduler[T]) pause(one *turn[T]) time.Duration {
	if one.failures > 0 {
		return t.jitter(min(backOff<<min(one.failures-1, 10), backMost))
	}
	if one.trouble {
		return t.jitter(max(t.purse.round(one.bytes)/often, t.minTroubled))
	}
	return t.jitter(max(t.purse.round(one.bytes), t.minCalm))
}

// jitter is about so long, a tenth more at most, so that a fleet does not go on in step. Less would be more than the purse can pay for.
func (t *Scheduler[T]) jitter(d time.Duration) time.Duration {
	return d + time.Duration(t.dice()*float64(d)/10)
}

// weight is its part of the burden. Those that do not answer are asked seldom enough to have none.
func (one *turn[T]) weight() float64 {
	switch {
	case one.failures > 0:
		return 0
	case one.trouble:
		return often * math.Sqrt(float64(one.bytes))
	}
	return math.Sqrt(float64(one.bytes))
}

// count those that are asked.
func (t *Scheduler[T]) count(one *turn[T], more int) {
	t.asking += more
	if one.failures > 0 {
		t.slow += more
	}
}

func (t *Scheduler[T]) line(one *turn[T]) *line[T] {
	switch {
	case one.failures > 0:
		return &t.lines[doubted]
	case one.trouble || one.second:
		return &t.lines[hurried]
	}
	return &t.lines[calmly]
}

// line is those who wait, whoever is due first in front.
type line[T any] []*turn[T]

func (l line[T]) Len() int           { return len(l) }
func (l line[T]) Less(i, j int) bool { return l[i].due.Before(l[j].due) }
func (l line[T]) Swap(i, j int) {
	l[i], l[j] = l[j], l[i]
	l[i].at, l[j].at = i, j
}

// Push and Pop are what container/heap needs.
func (l *line[T]) Push(x any) {
	one := x.(*turn[T])
	one.at = len(*l)
	*l = append(*l, one)
}

// Pop takes the last one.
func (l *line[T]) Pop() any {
	last := (*l)[len(*l)-1]
	*l = (*l)[:len(*l)-1]
	return last
}
