/* Preloaded into a node: each sync of the ledger and each receipt of bytes from a socket is a step, and makes the file $STEPS one
 * byte shorter. At its last byte the node is killed. With $FSYNC_IS_STEP, the syncs of other files count too. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static void step(void) {
	static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
	const char *path = getenv("STEPS");
	struct stat left;
	pthread_mutex_lock(&turn);
	if (!stat(path, &left) && left.st_size > 0 && !truncate(path, left.st_size - 1) && left.st_size == 1) kill(getpid(), SIGKILL);
	pthread_mutex_unlock(&turn);
}

int fdatasync(int fd) {
	step();
	return ((__typeof__(&fdatasync))dlsym(RTLD_NEXT, "fdatasync"))(fd);
}

int fsync(int fd) {
	if (getenv("FSYNC_IS_STEP")) step();
	return ((__typeof__(&fsync))dlsym(RTLD_NEXT, "fsync"))(fd);
}

ssize_t recv(int fd, void *bytes, size_t most, int flags) {
	ssize_t count = ((__typeof__(&recv))dlsym(RTLD_NEXT, "recv"))(fd, bytes, most, flags);
	if (count > 0) step();
	return count;
}
