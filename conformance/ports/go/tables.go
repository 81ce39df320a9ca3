package tom

// find returns the first element that matches, or nil.
func find[T any](all []*T, matches func(*T) bool) *T {
	for _, element := range all {
		if matches(element) {
			return element
		}
	}
	return nil
}

func contains[T comparable](all []T, sought T) bool {
	for _, element := range all {
		if element == sought {
			return true
		}
	}
	return false
}

// filter returns a new slice, so a loop over the old one may go on.
func filter[T any](all []T, keep func(T) bool) []T {
	var kept []T
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

func without[T comparable](all []T, unwanted T) []T {
	return filter(all, func(element T) bool { return element != unwanted })
}

// concat returns a new slice.
func concat[T any](first, second []T) []T {
	both := make([]T, 0, len(first)+len(second))
	both = append(both, first...)
	return append(both, second...)
}

// A tally counts the entries that each party has in a table.
type tally map[Address]int

// release drops a party with its last entry, so that the tally is no larger than its table.
func (t tally) release(party Address) {
	t[party]--
	if t[party] == 0 {
		delete(t, party)
	}
}

// A recent is a map that holds the latest size entries, and at most twice as many.
// Dropping a whole generation at once saves keeping the entries in order.
type recent[K comparable, V any] struct {
	size       int
	young, old map[K]V
}

func newRecent[K comparable, V any](size int) recent[K, V] {
	return recent[K, V]{size: size, young: map[K]V{}}
}

// get returns the zero value for an unknown key.
func (r *recent[K, V]) get(key K) V {
	if value, ok := r.young[key]; ok {
		return value
	}
	return r.old[key]
}

func (r *recent[K, V]) put(key K, value V) {
	if len(r.young) >= r.size {
		r.old = r.young
		r.young = map[K]V{}
	}
	r.young[key] = value
}
