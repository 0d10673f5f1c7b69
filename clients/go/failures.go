package ringdaemon

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"strings"
)

// panicError is a panic in a function of the application.
type panicError struct{ message, stack string }

func (e *panicError) Error() string { return e.message + "\n" + e.stack }

// guard calls a function of the application, and reports its result however it ends. A panic becomes an error.
func guard(function func() error, report func(error)) {
	err := errors.New("the function has called runtime.Goexit")
	defer func() {
		if value := recover(); value != nil {
			err = &panicError{fmt.Sprint("panic: ", value), string(debug.Stack())}
		}
		report(err)
	}()
	err = function()
}

// reasonOf returns the first line of an error, for the daemon's pages. It is never empty.
func reasonOf(failure error) string {
	line, _, _ := strings.Cut(strings.TrimSpace(fmt.Sprint(failure)), "\n")
	return cmp.Or(line, "an error without a text")
}

// logged logs the error of a call that programs start with "go", and returns it.
func logged(err error) error {
	slog.Error(err.Error())
	return err
}

// loggedFailures keeps a request that fails again and again from filling the log. Reset it when the request succeeds.
type loggedFailures struct {
	any     bool
	refusal string // the text of the last one
}

// add says whether a failure should be logged: the first should, and so should each refusal that differs from the last.
func (l *loggedFailures) add(err error) bool {
	isNew := !l.any
	l.any = true
	if isFinal(err) && err.Error() != l.refusal {
		isNew, l.refusal = true, err.Error()
	}
	return isNew
}
