package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/child"
)

// fickleDisk is a file system that loses write-backs while it is told to: ext4 in
// a sparse file, on a file system in memory that has no room for more blocks.
// Its mounts are seen by its own processes alone, and go with the last of them.
type fickleDisk struct {
	folder string // what lies on the disk, for those who see it
	room   string // mount point of the file system in memory
	holder *exec.Cmd
}

// fickleRoom is the memory that a node's data may take.
const fickleRoom = 2 << 30

// newFickleDisk copies a folder to such a disk, which then lies over the folder. features are for mkfs.ext4.
func newFickleDisk(folder, features string) (*fickleDisk, error) {
	return mountDisk(folder, `mount -t tmpfs -o size=`+strconv.Itoa(fickleRoom)+` none "$ROOM" && mkdir "$ROOM/disk" &&
		truncate -s 8G "$ROOM/image" && mkfs.ext4 -q -O `+features+` "$ROOM/image" && mount -o loop "$ROOM/image" "$ROOM/disk" &&
		cp -a --sparse=always "$FOLDER/." "$ROOM/disk" && sync -f "$ROOM/disk" && mount --bind "$ROOM/disk" "$FOLDER"`)
}

// mountDisk runs a script that mounts something over a folder, in a new mount namespace.
func mountDisk(folder, script string) (*fickleDisk, error) {
	d := &fickleDisk{folder: folder, room: folder + ".room"}
	if err := os.MkdirAll(d.room, 0o700); err != nil {
		return nil, err
	}
	d.holder = exec.Command("unshare", "--mount", "--propagation", "private", "sleep", "3600")
	d.holder.SysProcAttr = child.Attributes()
	if err := d.holder.Start(); err != nil {
		return nil, err
	}
	ours, err := os.Readlink("/proc/self/ns/mnt")
	if err == nil {
		err = await(context.Background(), "a mount namespace", 5*time.Second, func() error {
			if theirs, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/mnt", d.holder.Process.Pid)); err != nil || theirs == ours {
				return fmt.Errorf("%s is still our own (%w)", theirs, err)
			}
			return nil
		})
	}
	if err == nil {
		err = d.run(script)
	}
	if err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// within precedes the command line of a process that is to see the disk.
func (d *fickleDisk) within() []string {
	return []string{"nsenter", "--mount=/proc/" + strconv.Itoa(d.holder.Process.Pid) + "/ns/mnt", "--"}
}

// seen returns the path at which the harness sees the disk.
func (d *fickleDisk) seen() string {
	return filepath.Join("/proc", strconv.Itoa(d.holder.Process.Pid), "root", d.folder)
}

// run runs a shell's script where the disk is seen.
func (d *fickleDisk) run(script string) error {
	argv := append(d.within(), "sh", "-c", script)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "ROOM="+d.room, "FOLDER="+d.folder)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%.60s…: %w: %.300s", script, err, out)
	}
	return nil
}

// lose has every write-back fail that needs a new block, or ends that.
func (d *fickleDisk) lose(on bool) error {
	if !on {
		return d.run(`mount -o remount,size=` + strconv.Itoa(fickleRoom) + ` "$ROOM"`)
	}
	return d.run(`mount -o remount,size=$(df --block-size=1 --output=used "$ROOM" | tail -n 1) "$ROOM"`)
}

// forget drops what the page cache holds of the disk; nobody may use it.
func (d *fickleDisk) forget() error {
	return d.run(`umount "$FOLDER" && umount "$ROOM/disk" && mount -o loop "$ROOM/image" "$ROOM/disk" && mount --bind "$ROOM/disk" "$FOLDER"`)
}

// keep brings what is on the disk back to the folder beneath it.
func (d *fickleDisk) keep() error {
	fresh := d.folder + ".kept"
	if out, err := exec.Command("cp", "-a", "--sparse=always", d.seen(), fresh).CombinedOutput(); err != nil {
		return fmt.Errorf("copy the folder back: %w: %.300s", err, out)
	}
	return errors.Join(os.RemoveAll(d.folder), os.Rename(fresh, d.folder))
}

// close gives the disk up; nobody may use it.
func (d *fickleDisk) close() error {
	_ = d.holder.Process.Kill()
	_ = d.holder.Wait() // killed
	return os.Remove(d.room)
}

// loseWriteBack has a node's disk fail to write back what the node wrote. Linux
// tells of that once and takes the pages for clean: the node must end, and what it
// then finds in the page cache is not what is on the disk.
func (n *nemesis) loseWriteBack(ctx context.Context) (s strike, err error) {
	p, _, err := n.victim(ctx, n.rng.IntN(2) == 0)
	if err != nil {
		return s, err
	}
	s.Target = p.id
	if err := p.Kill(); err != nil {
		return s, err
	}
	d, err := newFickleDisk(p.dir, "^has_journal")
	if err != nil {
		return s, errors.Join(err, p.start())
	}
	defer func() {
		p.End()
		err = errors.Join(err, d.keep(), d.close(), p.start())
	}()
	start := func() error { return p.start(d.within()...) }
	if err := start(); err != nil {
		return s, err
	}
	if err := n.rig.awaitHealthy(ctx); err != nil {
		return s, err
	}
	sleep(ctx, n.between(200*time.Millisecond, 2*time.Second))
	p.ExpectExit()
	if err := d.lose(true); err != nil {
		return s, err
	}
	ended := p.AwaitExit(tamperedFor)
	s.Effective = ended == nil
	s.Detail = lastComplaint(p)
	if err := d.lose(false); err != nil || ended != nil {
		return s, errors.Join(err, ended)
	}
	if err := start(); err != nil {
		return s, err
	}
	sleep(ctx, n.between(time.Second, 4*time.Second))
	p.End()
	if err := d.forget(); err != nil {
		return s, err
	}
	if err := start(); err != nil {
		return s, err
	}
	return s, n.rig.awaitHealthy(ctx)
}

// lastComplaint is the end of a node's last line.
func lastComplaint(p *process) string {
	line := p.logTail(1)
	return strings.TrimSpace(line[max(0, len(line)-200):])
}
