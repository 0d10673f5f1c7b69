module ring-daemon.test/bench-locks

go 1.27
