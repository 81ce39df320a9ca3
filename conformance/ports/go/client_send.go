package tom

import (
	"context"
	"net"
	"time"
)

// Send sends a message, and repeats it until the recipient proves delivery. Only then does it return nil.
//
// The message expires at the deadline of ctx, but lives for at least a second and at most 86,100.
// Without a deadline it lives for 90 minutes.
//
// When ctx ends or the client is closed, no further copy leaves, and the error matches ctx.Err() or net.ErrClosed.
// A copy that has left cannot be called back, so the error then also matches ErrExpired: the message may have
// arrived, or arrive until five minutes after its expiry, and sending it again may deliver it twice.
// After any error that does not match ErrExpired, nothing was sent.
func (c *Client) Send(ctx context.Context, to Address, body []byte) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if c.isClosed() {
		return net.ErrClosed
	}
	life := lifetime
	if deadline, ok := ctx.Deadline(); ok {
		life = time.Until(deadline)
	}
	// A context learns of its deadline a little late.
	if life <= 0 {
		return context.DeadlineExceeded
	}
	var id uint64
	var err error
	outcome := make(chan bool, 1)
	c.step(func() {
		id, err = c.node.sendFor(life, to, body)
		if err == nil {
			c.outcomes[id] = outcome
		}
	})
	if err != nil {
		return err
	}
	err = c.await(ctx, outcome)
	c.step(func() { err = c.finish(id, err) })
	return err
}

func (c *Client) await(ctx context.Context, outcome chan bool) error {
	select {
	case delivered := <-outcome:
		if !delivered {
			return ErrExpired
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.closed:
		return net.ErrClosed
	}
}

// finish cancels a message unless it is proven. It turns what ended the wait into the result of Send.
func (c *Client) finish(id uint64, cause error) error {
	outcome := c.outcomes[id]
	delete(c.outcomes, id)
	// A proof may have come since the wait ended.
	if cause == nil || contains(drain(outcome), true) {
		return nil
	}
	hasLeft := c.node.cancel(id)
	if hasLeft && cause != ErrExpired {
		return unprovenError{cause}
	}
	return cause
}

// An unprovenError ends a Send after a copy has left. It matches both its cause and ErrExpired.
type unprovenError struct{ cause error }

func (e unprovenError) Error() string        { return ErrExpired.Error() + ": " + e.cause.Error() }
func (e unprovenError) Is(target error) bool { return target == ErrExpired }
func (e unprovenError) Unwrap() error        { return e.cause }

// Timeout serves os.IsTimeout, which does not unwrap.
func (e unprovenError) Timeout() bool { return e.cause == context.DeadlineExceeded }
