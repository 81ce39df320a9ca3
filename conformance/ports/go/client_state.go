package tom

// A State says how well a client is connected.
type State string

// The states of a client.
const (
	StateOffline   State = "offline"   // It has no link. Messages wait, and it keeps dialling what it has joined.
	StateLinked    State = "linked"    // It has a link but no home, so perhaps only its neighbours can reach it.
	StateReachable State = "reachable" // It has a home, through which others reach it by its address.
	StateClosed    State = "closed"    // It has ended.
)

// State returns the state of the connection. A link that has fallen silent counts for about another minute.
func (c *Client) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.isClosed():
		return StateClosed
	case len(c.node.homes()) > 0:
		return StateReachable
	case len(c.node.links) > 0:
		return StateLinked
	default:
		return StateOffline
	}
}
