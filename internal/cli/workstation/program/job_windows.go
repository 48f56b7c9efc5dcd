package program

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// The process behind holds a job object with the program and all that it starts.
// It leaves the console, since closing that window would end it, and so the one in front prints its
// messages. That one ends with the program, and may be killed. If the one behind is killed, Windows ends the job.

// exitReport is the line by which the process behind tells the program's exit code. All others are messages.
const exitReport = "\x00%d\n"

// HasFront reports whether `run` can be two processes.
func HasFront() bool { return true }

// InFront starts the process behind and waits for it, or for its word that the program has ended.
func InFront() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	reader, writer, err := os.Pipe() // whose handles can be inherited
	if err != nil {
		return err
	}
	defer reader.Close()
	behind := exec.Command(self, append([]string{fmt.Sprintf("--%s=%d", BehindFlag, writer.Fd())}, os.Args[1:]...)...)
	behind.SysProcAttr = &syscall.SysProcAttr{AdditionalInheritedHandles: []syscall.Handle{syscall.Handle(writer.Fd())}}
	behind.Stdin, behind.Stdout, behind.Stderr = os.Stdin, os.Stdout, os.Stderr

	ignored := make(chan os.Signal, 1) // the console tells the others too, and they decide
	signal.Notify(ignored, Endings()...)
	defer signal.Stop(ignored)
	err = behind.Start()
	_ = writer.Close()
	if err != nil {
		return err
	}
	for reports := bufio.NewReader(reader); ; {
		line, err := reports.ReadString('\n')
		if err != nil {
			return waitFor(behind.Process)
		}
		var code int
		if _, err := fmt.Sscanf(line, exitReport, &code); err != nil {
			_, _ = fmt.Fprint(os.Stderr, line)
		} else if code == cmdutil.ExitOK {
			return nil
		} else {
			return cmdutil.ExitError{Code: code}
		}
	}
}

// family is the program and all that it starts, but for what asks to break away from its job, as a daemon does.
type family struct {
	*exec.Cmd
	job     windows.Handle // stays open until this process ends; without one, only the program counts
	report  *os.File       // to the process in front
	stopped atomic.Bool
}

// adopt makes the job for the program, in the process behind. The context ends with the process in front.
func adopt(ctx context.Context, handle int) (context.Context, *family, error) {
	if handle == 0 {
		return ctx, &family{}, nil
	}
	job, err := windows.CreateJobObject(nil, nil)
	if err == nil {
		var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
		// Without the second, a program that asks to break away would not start at all.
		limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | windows.JOB_OBJECT_LIMIT_BREAKAWAY_OK
		err = callJob(setJob, job, windows.JobObjectExtendedLimitInformation, &limits)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("make a job object for the program (--return-at-exit needs none): %w", err)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		if front, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(os.Getppid())); err == nil {
			_, _ = windows.WaitForSingleObject(front, windows.INFINITE)
		}
		cancel(errors.New("stopped"))
	}()
	return ctx, &family{job: job, report: os.NewFile(uintptr(handle), "report")}, nil
}

var (
	kernel32    = windows.NewLazySystemDLL("kernel32.dll")
	freeConsole = kernel32.NewProc("FreeConsole")
	// The wrappers of these two in x/sys take a uintptr, which goes stale if the stack moves.
	setJob   = kernel32.NewProc("SetInformationJobObject")
	queryJob = kernel32.NewProc("QueryInformationJobObject")
)

func callJob[T any](function *windows.LazyProc, job windows.Handle, class uintptr, information *T) error {
	if ok, _, err := function.Call(uintptr(job), class, uintptr(unsafe.Pointer(information)), unsafe.Sizeof(*information), 0); ok == 0 {
		return err
	}
	return nil
}

// start lets the program run only once it is in the job, so that nothing that it starts is missed. It returns
// where messages go from now on.
func (f *family) start(args, env []string) (messages *os.File, err error) {
	if f.Cmd, err = findProgram(args); err != nil {
		return nil, err
	}
	f.Env, f.Stdin, f.Stdout, f.Stderr = env, os.Stdin, os.Stdout, os.Stderr
	if f.job == 0 {
		return os.Stderr, f.Start()
	}
	f.SysProcAttr.CreationFlags |= windows.CREATE_SUSPENDED
	if err := f.Start(); err != nil {
		return nil, err
	}
	var joined error
	err = f.Process.WithHandle(func(process uintptr) { joined = windows.AssignProcessToJobObject(f.job, windows.Handle(process)) })
	if err = errors.Join(err, joined); err == nil {
		err = resume(uint32(f.Process.Pid))
	}
	if err != nil {
		_ = f.Process.Kill()
		return nil, fmt.Errorf("start %s in a job object (--return-at-exit needs none): %w", f.Args[0], err)
	}
	for _, file := range []*os.File{os.Stdin, os.Stdout, os.Stderr} { // whoever reads them waits for all who have them
		_ = file.Close()
	}
	_, _, _ = freeConsole.Call()
	return f.report, nil
}

// resume lets the threads of a suspended process run. Package exec keeps no handle of them.
func resume(pid uint32) error {
	threads, err := windows.CreateToolhelp32Snapshot(windows.TH32CS_SNAPTHREAD, 0)
	if err != nil {
		return err
	}
	defer func() { _ = windows.CloseHandle(threads) }()
	entry := windows.ThreadEntry32{Size: uint32(unsafe.Sizeof(windows.ThreadEntry32{}))}
	failed := errors.New("it has no thread")
	for err := windows.Thread32First(threads, &entry); err == nil; err = windows.Thread32Next(threads, &entry) {
		if entry.OwnerProcessID != pid {
			continue
		}
		var thread windows.Handle
		if thread, failed = windows.OpenThread(windows.THREAD_SUSPEND_RESUME, false, entry.ThreadID); failed == nil {
			_, failed = windows.ResumeThread(thread)
			_ = windows.CloseHandle(thread)
		}
		if failed != nil {
			break
		}
	}
	return failed
}

// jobLook is how often the job is looked at once the program has ended: Windows does not promise to tell when it is empty.
const jobLook = 200 * time.Millisecond

// wait waits for the whole family, and returns how the program ended. It tells the process in front if others go on.
func (f *family) wait() error {
	ended := waitFor(f.Process)
	exit, _ := errors.AsType[cmdutil.ExitError](ended)
	for looks := 0; f.job != 0; looks++ {
		left := f.left()
		if len(left) == 0 {
			break
		}
		if looks == 1 && !f.stopped.Load() { // at the first look they may be ending together, as after Ctrl-C
			_, _ = fmt.Fprintf(f.report, leftRunning, f.Args[0], strings.Join(left, ", "))
			_, _ = fmt.Fprintf(f.report, exitReport, exit.Code)
		}
		time.Sleep(jobLook)
	}
	return ended
}

// stop ends the whole family. Windows has no signal that asks for that.
func (f *family) stop() {
	f.stopped.Store(true)
	if f.job == 0 {
		_ = f.Process.Kill()
	} else {
		_ = windows.TerminateJobObject(f.job, 1)
	}
}

// pass does nothing, since Windows tells every program of the console.
func (*family) pass(os.Signal) {}

// left returns the names of the job's processes, or of some of them if there are many.
func (f *family) left() (names []string) {
	var list struct { // JOBOBJECT_BASIC_PROCESS_ID_LIST
		_, listed uint32
		pids      [64]uintptr
	}
	_ = callJob(queryJob, f.job, windows.JobObjectBasicProcessIdList, &list) // ERROR_MORE_DATA fills the list, too
	for _, pid := range list.pids[:list.listed] {
		names = append(names, fmt.Sprintf("%s (%d)", processName(uint32(pid)), pid))
	}
	slices.Sort(names)
	return names
}

func processName(pid uint32) string {
	process, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, pid)
	if err != nil {
		return "a program"
	}
	defer func() { _ = windows.CloseHandle(process) }()
	path, size := make([]uint16, windows.MAX_LONG_PATH), uint32(windows.MAX_LONG_PATH)
	if windows.QueryFullProcessImageName(process, 0, &path[0], &size) != nil {
		return "a program"
	}
	return filepath.Base(windows.UTF16ToString(path))
}
