module ring-daemon.local/ringdaemon

go 1.27
