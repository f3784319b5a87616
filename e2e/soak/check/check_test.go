package check

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const testGrace = 30 * time.Second

var errDown = errors.New("connection refused")

// fakeTenant is a correct tenant until a test changes its fields.
type fakeTenant struct {
	mutex    sync.Mutex
	objects  map[key]string
	revision uint64
	status   Status
	tokens   map[string]bool

	down, statusUnknown, undecryptable bool
	controllers                        error
	// unacknowledged writes are stored, and return an error.
	unacknowledged bool
	// cache serves lists if it is set, and lagging hides an object from its first get.
	cache   map[key]string
	lagging map[key]bool
	// brieflyStale hides an object only from the list that follows its write.
	brieflyStale bool
}

func (f *fakeTenant) change(do func()) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	do()
}

func (f *fakeTenant) snapshot() (objects map[key]string) {
	f.change(func() { objects = maps.Clone(f.objects) })
	return objects
}

func (f *fakeTenant) request(do func() error) (err error) {
	f.change(func() {
		if err = errDown; !f.down {
			err = do()
		}
	})
	return err
}

func (f *fakeTenant) commit() error {
	if f.revision++; f.unacknowledged {
		return context.DeadlineExceeded
	}
	return nil
}

func (f *fakeTenant) Create(_ context.Context, resource Resource, name, value string) error {
	return f.request(func() error {
		f.objects[key{resource, name}] = value
		return f.commit()
	})
}

func (f *fakeTenant) Delete(_ context.Context, resource Resource, name string) error {
	return f.request(func() error {
		if f.objects[key{resource, name}] == "" {
			return ErrNotFound
		}
		delete(f.objects, key{resource, name})
		return f.commit()
	})
}

func (f *fakeTenant) Get(_ context.Context, resource Resource, name string) (value string, err error) {
	k := key{resource, name}
	err = f.request(func() error {
		switch {
		case f.undecryptable && resource == Secrets:
			return errors.New("no matching key was found")
		case f.lagging != nil && !f.lagging[k]:
			f.lagging[k] = true
			return ErrNotFound
		case f.objects[k] == "":
			return ErrNotFound
		}
		value = f.objects[k]
		return nil
	})
	return value, err
}

func (f *fakeTenant) ListOne(_ context.Context, resource Resource, name string) (value string, err error) {
	err = f.request(func() error {
		if value = f.objects[key{resource, name}]; value == "" || f.brieflyStale {
			value = ""
			return ErrNotFound
		}
		return nil
	})
	return value, err
}

func (f *fakeTenant) List(_ context.Context, resource Resource) (values map[string]string, revision uint64, err error) {
	err = f.request(func() error {
		source := f.objects
		if f.cache != nil {
			source = f.cache
		}
		values, revision = map[string]string{}, f.revision
		for k, value := range source {
			if k.resource == resource {
				values[k.name] = value
			}
		}
		return nil
	})
	return values, revision, err
}

func (f *fakeTenant) Probe(context.Context) error { return f.request(func() error { return nil }) }

func (f *fakeTenant) ProbeControllers(context.Context) error {
	return f.request(func() error { return f.controllers })
}

func (f *fakeTenant) Authenticate(_ context.Context, credential Credential) error {
	return f.request(func() error {
		if !f.tokens[credential.Token] {
			return ErrRefused
		}
		return nil
	})
}

func (f *fakeTenant) readStatus(context.Context) (status Status, err error) {
	f.change(func() {
		if status = f.status; f.statusUnknown {
			err = errDown
		}
	})
	return status, err
}

// fixture is a checker that has run against its tenant for two minutes of virtual time.
type fixture struct {
	*fakeTenant
	*Checker
}

// during applies a change for a while, and then makes the tenant healthy again.
func (f fixture) during(d time.Duration, change func()) {
	f.change(change)
	time.Sleep(d)
	f.change(func() {
		f.down, f.statusUnknown, f.undecryptable, f.unacknowledged = false, false, false, false
		f.fakeTenant.status, f.tokens["valid"] = Status{State: Ready}, true
	})
}

// restore takes a backup, and returns to it 20 seconds later. The checker is told to keep the writes until keep after
// the backup.
func (f fixture) restore(keep time.Duration, rollBack bool) (r *Restore, point time.Time) {
	time.Sleep(time.Millisecond)
	backup, point := f.snapshot(), time.Now()
	time.Sleep(20 * time.Second)
	r = f.BeginRestore(point.Add(keep))
	time.Sleep(5 * time.Second)
	if rollBack {
		f.change(func() { f.objects = backup })
	}
	time.Sleep(10 * time.Second)
	return r, point
}

// first is a Secret that the checker never deletes.
var first = key{Secrets, "check-1"}

func run(t *testing.T, scenario func(fixture)) (err error) {
	synctest.Test(t, func(t *testing.T) {
		tenant := &fakeTenant{objects: map[key]string{}, status: Status{State: Ready}, tokens: map[string]bool{"valid": true}}
		f := fixture{tenant, New(tenant, tenant.readStatus, testGrace)}
		f.ExpectValid("the new token", Credential{Token: "valid"})
		f.ExpectRetired("the old token", Credential{Token: "retired"})
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { err = f.Run(ctx) })
		time.Sleep(2 * time.Minute)
		scenario(f)
		time.Sleep(2 * testGrace)
		cancel()
		running.Wait()
		if err == nil {
			err = f.Verify(t.Context())
		}
		if f.Writes() < 400 {
			t.Errorf("only %d writes were acknowledged", f.Writes())
		}
	})
	return err
}

func TestEachAssertionCanFail(t *testing.T) {
	set := func(change func(*fakeTenant)) func(fixture) {
		return func(f fixture) { f.change(func() { change(f.fakeTenant) }) }
	}
	for _, c := range []struct {
		name     string
		want     Assertion
		scenario func(fixture)
	}{
		{"an object is lost", WritesSurvive, set(func(f *fakeTenant) { delete(f.objects, first) })},
		{"the controllers have stopped", ControllersAct, set(func(f *fakeTenant) { f.controllers = errors.New("not observed") })},
		{"a cache is briefly stale", ReadsAreFresh, set(func(f *fakeTenant) { f.brieflyStale = true })},
		{"an object is damaged", WritesSurvive, set(func(f *fakeTenant) { f.objects[first] = "other" })},
		{"a deletion is lost", WritesSurvive, func(f fixture) {
			before := f.snapshot()
			time.Sleep(10 * time.Second)
			f.change(func() { maps.Copy(f.objects, before) })
		}},
		{"a restore goes back too far", WritesSurvive, func(f fixture) {
			r, _ := f.restore(5*time.Second, true)
			r.End()
		}},
		{"a refused restore loses data", WritesSurvive, func(f fixture) {
			r, _ := f.restore(0, true)
			r.Cancel()
		}},
		{"a restore changes nothing", RestoreDropsLaterWrites, func(f fixture) {
			r, point := f.restore(0, false)
			r.EndAt(point)
		}},
		{"lists come from an old cache", ReadsAreFresh, set(func(f *fakeTenant) { f.cache = maps.Clone(f.objects) })},
		{"gets lag", ReadsAreFresh, set(func(f *fakeTenant) { f.lagging = map[key]bool{} })},
		{"the revision goes back", RevisionsIncrease, set(func(f *fakeTenant) { f.revision = 1 })},
		{"a key is missing", SecretsAreReadable, set(func(f *fakeTenant) { f.undecryptable = true })},
		{"Ready but down", ReadyMeansUsable, set(func(f *fakeTenant) { f.down = true })},
		{"not Ready without a cause", NotReadyIsExplained, set(func(f *fakeTenant) { f.status.State = Unexplained })},
		{"Hibernated but serving", HibernatedMeansStopped, set(func(f *fakeTenant) { f.status.State = Hibernated })},
		{"a valid token is refused", ValidCredentialsWork, set(func(f *fakeTenant) { f.tokens["valid"] = false })},
		{"a retired token is accepted", RetiredCredentialsFail, set(func(f *fakeTenant) { f.tokens["retired"] = true })},
	} {
		t.Run(c.name, func(t *testing.T) {
			if err := run(t, c.scenario); AssertionOf(err) != c.want {
				t.Errorf("got %v, want a violation of %s", err, c.want)
			}
		})
	}
}

func TestCorrectBehaviorPasses(t *testing.T) {
	const brief, long = testGrace / 2, 3 * testGrace
	for name, scenario := range map[string]func(fixture){
		"nothing happens": func(fixture) {},
		"brief outages": func(f fixture) {
			for range 4 {
				f.during(brief, func() { f.down = true })
				time.Sleep(5 * time.Second)
			}
		},
		"a reported outage": func(f fixture) { f.during(long, func() { f.down, f.fakeTenant.status.State = true, Explained }) },
		"hibernation":       func(f fixture) { f.during(long, func() { f.down, f.fakeTenant.status.State = true, Hibernated }) },
		"an unknown status": func(f fixture) { f.during(long, func() { f.down, f.statusUnknown = true, true }) },
		"Stalled but serving": func(f fixture) {
			f.during(long, func() { f.undecryptable, f.fakeTenant.status.State = true, Explained })
		},
		"writes that time out and are stored": func(f fixture) { f.during(long, func() { f.unacknowledged = true }) },
		"a briefly refused token":             func(f fixture) { f.during(brief, func() { f.tokens["valid"] = false }) },
		"a token that is being retired": func(f fixture) {
			f.Forget("the new token")
			f.during(long, func() { f.tokens["valid"] = false })
		},
		"a restore to a time": func(f fixture) {
			r, point := f.restore(0, true)
			r.EndAt(point)
		},
		"a restore that has lost less than it may": func(f fixture) {
			r, _ := f.restore(-time.Minute, true)
			r.End()
		},
		"a refused restore": func(f fixture) {
			r, _ := f.restore(0, false)
			r.Cancel()
		},
	} {
		t.Run(name, func(t *testing.T) {
			if err := run(t, scenario); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestVerifyToleratesNothing(t *testing.T) {
	for name, change := range map[string]func(*fakeTenant){
		"down":          func(f *fakeTenant) { f.down = true },
		"undecryptable": func(f *fakeTenant) { f.undecryptable = true },
		"refused":       func(f *fakeTenant) { f.tokens["valid"] = false },
	} {
		// The fault comes late, so that Run does not report it first.
		err := run(t, func(f fixture) {
			time.AfterFunc(2*testGrace-time.Second, func() { f.change(func() { change(f.fakeTenant) }) })
		})
		if err == nil || AssertionOf(err) != "" {
			t.Errorf("%s: got %v, want the error of a request", name, err)
		}
	}
}
