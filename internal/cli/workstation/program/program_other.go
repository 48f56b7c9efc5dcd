//go:build !linux || !(amd64 || arm64)

package program

import (
	"context"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
)

// Program is a program that is to be started, and on Windows what it leaves running.
type Program struct {
	args     []string
	family   *family
	signals  chan os.Signal
	messages atomic.Pointer[os.File]
}

// Open prepares for a program. behind is the value of BehindFlag, or 0. The context ends with the process in front.
func Open(ctx context.Context, args []string, behind int) (context.Context, *Program, error) {
	ctx, f, err := adopt(ctx, behind)
	if err != nil {
		return nil, nil, err
	}
	p := &Program{args: args, family: f, signals: make(chan os.Signal, 16)}
	p.messages.Store(os.Stderr)
	signal.Notify(p.signals, Endings()...)
	return ctx, p, nil
}

// Write prints a message of `run`.
func (p *Program) Write(message []byte) (int, error) { return p.messages.Load().Write(message) }

// Interrupts receives a signal that would end the program, if it comes before Start.
func (p *Program) Interrupts() <-chan os.Signal { return p.signals }

// Start starts the program with some more variables, as NAME=value.
func (p *Program) Start(variables []string) error {
	messages, err := p.family.start(p.args, environment(variables))
	if err == nil {
		p.messages.Store(messages)
	}
	return err
}

// Wait passes signals on until the program has ended. It returns nil or a cmdutil.ExitError.
func (p *Program) Wait() error {
	ended := make(chan error)
	go func() { ended <- p.family.wait() }()
	for {
		select {
		case end := <-ended:
			return end
		case s := <-p.signals:
			p.family.pass(s)
		}
	}
}

// Stop asks the program to end. On Windows, it ends it and what it has started.
func (p *Program) Stop() { p.family.stop() }

// Close returns how `run` is to end, which is as given.
func (p *Program) Close(end error) error {
	signal.Stop(p.signals)
	return end
}

func waitFor(process *os.Process) error {
	state, err := process.Wait()
	if err != nil {
		return err
	}
	status, _ := state.Sys().(syscall.WaitStatus)
	return endOf(status)
}
