package ringdaemon

import (
	"context"
	"sync"
	"time"
)

// defaultTimeout limits calls that wait for a hand-over, if their context has no deadline.
const defaultTimeout = 60 * time.Second

// signal lets goroutines wait for conditions. Whoever changes what a condition reads calls notify afterwards.
type signal struct {
	mutex sync.Mutex
	next  chan struct{} // closed at the next change; nil while nobody waits
}

func (s *signal) notify() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}

// await returns nil once the condition holds, or the error of ctx.
func (s *signal) await(ctx context.Context, condition func() bool) error {
	for {
		s.mutex.Lock()
		if s.next == nil {
			s.next = make(chan struct{})
		}
		next := s.next
		s.mutex.Unlock()
		if condition() {
			return nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// limited adds a time limit to a context that has none.
func limited(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if _, has := ctx.Deadline(); has {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, limit)
}
