package node

import (
	"context"
	"errors"
)

// Lifecycle holds a command's actions for when its nodes are ready and when they stop.
type Lifecycle struct {
	Ready    func() error
	Draining func() // announces the drain
	Drain    func() error
}

// Run opens nodes that have been started, waits until ctx is done and drains them.
func Run(ctx context.Context, nodes []*Node, life Lifecycle) error {
	opened := make(chan error, 1)
	openCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { opened <- openAll(openCtx, nodes) }()

	var err error
	select {
	case err = <-opened:
		if err == nil {
			err = life.Ready()
		}
		if err == nil {
			<-ctx.Done()
		}
	case <-ctx.Done(): // stopped before the cluster had formed
		cancel()
		if e := <-opened; !errors.Is(e, context.Canceled) {
			err = e
		}
	}
	life.Draining()
	return errors.Join(err, life.Drain())
}

// openAll opens nodes concurrently, since they form their cluster together.
func openAll(ctx context.Context, nodes []*Node) error {
	errs := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() { errs <- n.Open(ctx) }()
	}
	var err error
	for range nodes {
		err = errors.Join(err, <-errs)
	}
	return err
}
