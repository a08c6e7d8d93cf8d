/* Preloaded into a node: its clock is $CLOCK_OFF seconds ahead, or as many as the file $CLOCK_FILE has bytes at the moment. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>

int clock_gettime(clockid_t id, struct timespec *at) {
	__typeof__(&clock_gettime) real = (__typeof__(&clock_gettime))dlsym(RTLD_NEXT, "clock_gettime");
	int failed = real(id, at);
	if (failed || id != CLOCK_REALTIME) return failed;

	const char *off = getenv("CLOCK_OFF");
	const char *file = getenv("CLOCK_FILE");
	struct stat found;
	if (off) at->tv_sec += atoi(off);
	if (file && !stat(file, &found)) at->tv_sec += found.st_size;
	return 0;
}

/* For openssl. RocksDB computes its deadlines with this call, so a node must keep the real one. */
#ifdef WITH_GETTIMEOFDAY
int gettimeofday(struct timeval *at, void *zone) {
	struct timespec now;
	if (clock_gettime(CLOCK_REALTIME, &now)) return -1;
	TIMESPEC_TO_TIMEVAL(at, &now);
	return 0;
}
#endif
