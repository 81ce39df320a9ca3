package tom

import "time"

// A clock tells the time. It notes the earliest future time that it was asked about,
// so that no list of timers is needed to know when to wake up.
type clock struct {
	now  func() time.Time
	wake time.Time
}

func (c *clock) wakeBy(deadline time.Time) {
	if deadline.After(c.now()) && (c.wake.IsZero() || deadline.Before(c.wake)) {
		c.wake = deadline
	}
}

// after returns the deadline of a timer that starts now.
func (c *clock) after(pause time.Duration) time.Time {
	deadline := c.now().Add(pause)
	c.wakeBy(deadline)
	return deadline
}

func (c *clock) due(deadline time.Time) bool {
	c.wakeBy(deadline)
	return !deadline.After(c.now())
}

// elapsed reports whether span has passed since start. A zero start is a stopped timer.
func (c *clock) elapsed(start time.Time, span time.Duration) bool {
	return !start.IsZero() && c.due(start.Add(span))
}

func doubled(pause, limit time.Duration) time.Duration {
	if 2*pause > limit {
		return limit
	}
	return 2 * pause
}

func clamp(span, shortest, longest time.Duration) time.Duration {
	if span < shortest {
		return shortest
	}
	if span > longest {
		return longest
	}
	return span
}

// A rate is the size of a token bucket, and the time in which an empty one fills.
type rate struct {
	tokens int
	per    time.Duration
}

// A bucket is a token bucket. The zero value is full.
type bucket struct {
	fullAt time.Time
}

// allow takes a token, if there is one.
func (b *bucket) allow(now time.Time, limit rate) bool {
	if b.fullAt.Before(now) {
		b.fullAt = now
	}
	fullAt := b.fullAt.Add(limit.per / time.Duration(limit.tokens))
	if fullAt.Sub(now) > limit.per {
		return false
	}
	b.fullAt = fullAt
	return true
}
