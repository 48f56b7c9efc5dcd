package main

import (
	"context"
	"math/rand/v2"
	"time"
)

// seatSceneTime bounds a scene of the guests. Its bug ends it sooner.
const seatSceneTime = time.Minute

// guests runs them with meanwhile beside them, and judges their visits as they end.
func (f *faultRun) guests(ctx context.Context, meanwhile func(context.Context) error) (err error) {
	if f.seats, err = newSeatWork(ctx, f.rig, f.work); err != nil {
		return err
	}
	f.take(f.work.pools[0], 0, attemptTimeout) // a run without a plain checkout counts as empty
	running, stop := context.WithTimeout(ctx, seatSceneTime)
	defer f.seats.start(running, ctx, rand.Uint64()).Wait()
	defer stop()
	for running.Err() == nil && err == nil {
		sleep(running, time.Second)
		f.seats.judgeVisits()
		if running.Err() == nil {
			err = meanwhile(ctx)
		}
	}
	return err
}

// sceneOfferNotKept: seats come free while their tickets' guests are between two requests, and others ask.
func (f *faultRun) sceneOfferNotKept(ctx context.Context) error {
	return f.guests(ctx, func(context.Context) error { return nil })
}

// sceneTicketsLost: the leader dies while guests wait.
func (f *faultRun) sceneTicketsLost(ctx context.Context) error {
	return f.guests(ctx, func(ctx context.Context) error {
		leaders, err := f.rig.leaders(ctx)
		if err != nil {
			return err
		}
		leader := leaders[f.seats.tenant.group]
		if err := leader.Kill(); err != nil {
			return err
		}
		(&nemesis{rig: f.rig}).deposed(ctx, leader)
		if err := leader.start(); err != nil {
			return err
		}
		return f.rig.awaitHealthy(ctx)
	})
}
