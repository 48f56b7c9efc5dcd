package licenseclient

import "sync"

// pool reuses what every call needs for a moment. Garbage costs a busy client more than encoding does.
type pool[T any] struct{ free sync.Pool }

var (
	requests pool[asked]
	grants   pool[grant]
	receipts pool[Receipt]
)

// get returns a zero value.
func (p *pool[T]) get() *T {
	if value, ok := p.free.Get().(*T); ok {
		return value
	}
	return new(T)
}

func (p *pool[T]) put(value *T) {
	*value = *new(T)
	p.free.Put(value)
}
