package ringdaemon

import "time"

const (
	maxHold     = 2 * time.Second // for which a daemon holds a request that waits
	returnPause = 5 * time.Second // between attempts to return to the own daemon
	maxLate     = 14
	shortLease  = 10 * time.Second // with a lease below it, an attempt may only take a share of what is left
)

// attempt says where a request goes, and how.
type attempt struct {
	fallback     *daemon // nil for the own daemon
	waits        bool
	overdueAfter time.Duration // within which the answer must begin; 0 if there is nobody else to ask
	isReturn     bool          // it tries the own daemon while a fallback answers, so a miss is no problem
}

// daemonChoice chooses between a worker's own daemon and the fallbacks that it has named (docs/pool-protocol.md), without a clock.
//
// After misses the order is: own, fallback, fallback, own, and so on. While a fallback answers, the worker stays with it, and tries
// its own daemon every few seconds. An attempt that the worker itself aborts has no result.
type daemonChoice struct {
	fallbacks    []*daemon
	away         bool // whether the last answer came from a fallback
	nextFallback int  // modulo their number
	misses       int  // attempts in a row without an answer
	late         int  // grows with each overdue attempt and shrinks with each answer, so that a slow cluster still gets through
	returnAt     time.Duration
	shortEnd     time.Duration // of the last lease; 0 unless it was short
}

func (c *daemonChoice) attempt(waits bool, now time.Duration) attempt {
	if len(c.fallbacks) == 0 {
		return attempt{waits: waits}
	}
	stays := c.away && c.misses == 0
	next := attempt{isReturn: stays && now >= c.returnAt, overdueAfter: time.Second + time.Duration(c.late)*time.Second/2}
	if c.misses%3 == 0 && (next.isReturn || !stays) {
		c.returnAt = now + returnPause
	} else {
		next.fallback = c.fallbacks[c.nextFallback%len(c.fallbacks)]
	}
	if next.waits = waits && c.misses == 0 && !next.isReturn; next.waits {
		next.overdueAfter = min(leaderTimeout, next.overdueAfter+maxHold)
	}
	if left := c.shortEnd - now; left > 0 { // one silent daemon must not use up the lease
		share := max(400*time.Millisecond, left/5)
		if next.waits {
			share = max(1200*time.Millisecond, left/3)
		}
		next.overdueAfter = min(next.overdueAfter, share)
	}
	return next
}

// leased notes that any daemon has granted a lease, to a request that was sent at that time.
func (c *daemonChoice) leased(sent, length time.Duration) {
	if c.shortEnd = 0; length < shortLease {
		c.shortEnd = sent + length
	}
}

func (c *daemonChoice) answered(last attempt) {
	c.away, c.misses, c.late = last.fallback != nil, 0, max(0, c.late-1)
}

func (c *daemonChoice) missed(last attempt, overdue bool, now time.Duration) {
	if c.misses++; overdue {
		c.late = min(maxLate, c.late+1)
	}
	if last.fallback != nil {
		c.nextFallback++
	} else { // counted from its end, or attempts that take longer than the pause would crowd out the renewals
		c.returnAt = now + returnPause
	}
}
