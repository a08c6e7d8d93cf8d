/* Preloaded into a node: watches the folder of the packs. After each sync of a pack, a line with the synced length and the path is added
 * to the file $SYNCED. Each listing, sync and removal there is a step, and the node is killed before the step with the number $STEP. */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int is_step(const char *path) {
	static atomic_int steps;
	if (!strstr(path, "/versions/")) return 0;
	if (getenv("STEP") && ++steps == atoi(getenv("STEP"))) kill(getpid(), SIGKILL);
	return 1;
}

DIR *opendir(const char *path) { is_step(path); return REAL(opendir)(path); }
int unlink(const char *path) { is_step(path); return REAL(unlink)(path); }

int fdatasync(int fd) {
	char link[64], path[4096] = "";
	struct stat before;
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	int is_pack = readlink(link, path, sizeof path - 1) > 0 && is_step(path) && !fstat(fd, &before);
	int failed = REAL(fdatasync)(fd);
	if (is_pack && !failed && getenv("SYNCED")) {
		int log = open(getenv("SYNCED"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
		dprintf(log, "%lld %s\n", (long long)before.st_size, path);
		close(log);
	}
	return failed;
}
