//go:build amd64 || arm64

package program

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// Program is a program that is to be started, and what it leaves running.
type Program struct {
	args  []string
	relay *relay
}

// Open prepares for a program, and takes over the signals: from then on, whatever waits must watch Interrupts. behind is
// the value of BehindFlag, or 0. The context ends with the process in front. Call Close at the end.
func Open(ctx context.Context, args []string, behind int) (context.Context, *Program, error) {
	caught, err := catchAll()
	if err != nil {
		return nil, nil, err
	}
	r := &relay{
		caught: caught, calls: make(chan func()), interrupts: make(chan os.Signal, 1),
		runPID: os.Getpid(), timer: time.NewTimer(signalWindow), ended: make(chan struct{}),
	}
	r.timer.Stop()
	if behind != 0 {
		unix.CloseOnExec(behind)
		if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
			return nil, nil, fmt.Errorf("adopt what the program leaves running: %w", err)
		}
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		r.front, r.runPID, r.frontEnded = socketAt(behind), os.Getppid(), func() { cancel(errors.New("stopped")) }
		r.fromFront = records[info](r.front)
	}
	r.witness = startWitness(args)
	go r.serve()
	return ctx, &Program{args: args, relay: r}, nil
}

// Write prints a message of `run`. A terminal with `stty tostop` doesn't stop the job for it.
func (*Program) Write(message []byte) (n int, err error) {
	withMask(setOf(unix.SIGTTOU), func() { n, err = os.Stderr.Write(message) })
	return n, err
}

// Interrupts receives a signal that would end the program, if it comes before Start.
func (p *Program) Interrupts() <-chan os.Signal { return p.relay.interrupts }

// Start starts the program with some more variables, as NAME=value. After an interrupt, it returns a cmdutil.StoppedError.
func (p *Program) Start(variables []string) (err error) {
	r, env := p.relay, environment(variables)
	r.do(func() {
		if len(r.interrupts) > 0 {
			err = cmdutil.StoppedError{Signal: <-r.interrupts}
			return
		}
		err = launch(p.args, func(path string, args []string) (err error) {
			r.witness.rest() // the program has got none of these
			r.pid, err = r.caught.spawn(path, args, env, nil)
			return err
		})
		if r.stops.due() { // that is the program's business now
			r.ledger.hold(info{Number: int32(r.stops.programBy)}, time.Now())
		}
		r.stops = stops{}
		if len(r.ledger.held) > 0 {
			r.askForMark()
		}
	})
	return err
}

// Wait waits for the program, and in the process behind for what it leaves running. It returns nil or a cmdutil.ExitError.
func (p *Program) Wait() error {
	<-p.relay.ended
	if p.relay.front != nil {
		p.outlast()
	}
	return endOf(p.relay.status)
}

// Stop asks the program to end or, if it has, what it left running.
func (p *Program) Stop() {
	p.relay.do(func() { p.relay.pass(info{Number: int32(unix.SIGTERM)}) })
}

// Close returns how `run` is to end: as given, unless an interrupt is left that no program has got, such as Ctrl-C
// while the seat was being returned.
func (p *Program) Close(end error) error {
	p.relay.do(p.relay.witness.dismiss)
	swapAction(unix.SIGTTOU, &action{handler: ignore}) // as in Write, for the last message
	select {
	case s := <-p.relay.interrupts:
		return EndedBy(s)
	default:
		return end
	}
}
