/* Preloaded into a node: while the file $FAILING exists, one call fails on files below /ledger/. The file contains its name and
 * the number of the error, such as "fdatasync 5". With a negative number, the call works, but takes that many milliseconds more.
 * With 0, it hangs until the file is removed. $FAILING_PATH chooses other files, by a part of their path. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int fails(const char *call, const char *path) {
	const char *trigger = getenv("FAILING");
	const char *part = getenv("FAILING_PATH");
	char text[64] = "", name[32];
	int error = 0;
	if (!trigger || !strstr(path, part ? part : "/ledger/")) return 0;
	int fd = syscall(SYS_openat, AT_FDCWD, trigger, O_RDONLY | O_CLOEXEC);
	if (fd < 0) return 0;
	ssize_t n = syscall(SYS_read, fd, text, sizeof text - 1);
	syscall(SYS_close, fd);
	if (n <= 0 || sscanf(text, "%31s %d", name, &error) != 2 || strcmp(name, call)) return 0;
	if (error == 0) {
		while (!access(trigger, F_OK)) usleep(10000);
		return 0;
	}
	if (error < 0) {
		struct timespec delay = {-error / 1000, -error % 1000 * 1000000L};
		nanosleep(&delay, NULL);
		return 0;
	}
	errno = error;
	return 1;
}

static int fails_at(const char *call, int fd) {
	char link[64], path[4096] = "";
	int before = errno;
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof path - 1) < 0) path[0] = 0;
	errno = before;
	return fails(call, path);
}

#define REAL(name) __typeof__(&name) real = (__typeof__(&name))dlsym(RTLD_NEXT, #name)

int fdatasync(int fd) { REAL(fdatasync); return fails_at("fdatasync", fd) ? -1 : real(fd); }
int fsync(int fd) { REAL(fsync); return fails_at("fsync", fd) ? -1 : real(fd); }
ssize_t write(int fd, const void *from, size_t size) { REAL(write); return fails_at("write", fd) ? -1 : real(fd, from, size); }
ssize_t pread(int fd, void *to, size_t size, off_t at) { REAL(pread); return fails_at("pread", fd) ? -1 : real(fd, to, size, at); }
ssize_t pread64(int fd, void *to, size_t size, off64_t at) { REAL(pread64); return fails_at("pread", fd) ? -1 : real(fd, to, size, at); }

int open(const char *path, int flags, ...) {
	REAL(open);
	va_list more;
	va_start(more, flags);
	int mode = va_arg(more, int);
	va_end(more);
	return fails("open", path) ? -1 : real(path, flags, mode);
}

int open64(const char *path, int flags, ...) {
	REAL(open64);
	va_list more;
	va_start(more, flags);
	int mode = va_arg(more, int);
	va_end(more);
	return fails("open", path) ? -1 : real(path, flags, mode);
}
