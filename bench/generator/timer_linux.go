package generator

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// timerStep is how late a request of an open loop may be sent by an idle client.
const timerStep = 250 * time.Microsecond

// sharpenTimers makes sleeps end on time, until stop. An idle Go program waits in epoll, in whole
// milliseconds, which would count as latency of the server. A timer of the kernel ends that wait.
func sharpenTimers() (stop func(), err error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("bench: timer: %w", err)
	}
	timer, step := os.NewFile(uintptr(fd), "timer"), unix.NsecToTimespec(int64(timerStep))
	if err := unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: step, Value: step}, nil); err != nil {
		return nil, errors.Join(fmt.Errorf("bench: timer: %w", err), timer.Close())
	}
	go func() { _, _ = io.Copy(io.Discard, timer) }() // until it is closed
	return func() { _ = timer.Close() }, nil
}
