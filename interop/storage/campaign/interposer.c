// Preloaded into a node to delay, fail, skip or crash at its file system calls. interposer.ts controls it.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum { FLUSH = 1, WRITE = 2, RENAME = 4, UNLINK = 8, TRUNCATE = 16 };
// A positive action is an errno.
enum { CRASH = -1, TEAR = -2 };
enum { PAGE = 4096 };

static struct {
  int calls, action, flush_delay_ms;
  char glob[240];
  int countdown;
} *control;
static int journal = -1;
static const char *skipped_flushes;

#define REAL(name) ({ static void *real; (typeof(&name))(real ?: (real = dlsym(RTLD_NEXT, #name))); })

[[gnu::constructor]] static void attach(void) {
  int fd = open(getenv("INTERPOSER_CONTROL"), O_RDWR | O_CLOEXEC);
  control = mmap(nullptr, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  journal = open(getenv("INTERPOSER_JOURNAL"), O_WRONLY | O_APPEND | O_CLOEXEC);
  skipped_flushes = getenv("INTERPOSER_SKIPPED_FLUSHES");
  if (control == MAP_FAILED || journal < 0) abort();
  close(fd);
}

// The path of a directory ends with a slash.
static char *path_of(int fd, char path[PATH_MAX]) {
  char link[32];
  struct stat status;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 2);
  path[length < 0 ? 0 : length] = 0;
  if (fstat(fd, &status) == 0 && S_ISDIR(status.st_mode)) strcat(path, "/");
  return path;
}

// Writes back about half of the dirty pages, like a flush that a power cut interrupts.
static void tear(int fd) {
  struct stat status;
  if (fstat(fd, &status) != 0) return;
  unsigned seed = status.st_size;
  for (off_t offset = 0; offset < status.st_size; offset += PAGE) {
    if (rand_r(&seed) & 1) sync_file_range(fd, offset, PAGE, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
  }
}

// Returns 1 and sets errno if the call must fail. The file is given by either `fd` or `path`.
static int trap(int call, int fd, const char *path) {
  char buffer[PATH_MAX];
  if (control->countdown <= 0 || !(control->calls & call)) return 0;
  if (path == nullptr) path = path_of(fd, buffer);
  if (fnmatch(control->glob, path, 0) != 0) return 0;
  if (__atomic_sub_fetch(&control->countdown, 1, __ATOMIC_SEQ_CST) != 0) return 0;
  dprintf(STDERR_FILENO, "interposer: action %d at call %d on %s\n", control->action, call, path);
  if (control->action == TEAR) tear(fd);
  if (control->action < 0) kill(getpid(), SIGKILL);
  errno = control->action;
  return 1;
}

static int flush(int fd, int (*real_flush)(int)) {
  char path[PATH_MAX];
  path_of(fd, path);
  if (fnmatch(skipped_flushes, path, 0) == 0) return 0;
  if (control->flush_delay_ms > 0) usleep(control->flush_delay_ms * 1000);
  if (trap(FLUSH, fd, path)) return -1;
  if (fnmatch("*/", path, 0) == 0) dprintf(journal, "flush\t%s\n", path);
  return real_flush(fd);
}

int fsync(int fd) { return flush(fd, REAL(fsync)); }

int fdatasync(int fd) { return flush(fd, REAL(fdatasync)); }

int open64(const char *path, int flags, ...) {
  char resolved[PATH_MAX];
  va_list arguments;
  va_start(arguments, flags);
  mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
  va_end(arguments);
  int is_new = (flags & O_CREAT) && access(path, F_OK) != 0;
  int fd = REAL(open64)(path, flags, mode);
  if (is_new && fd >= 0) dprintf(journal, "create\t%s\n", path_of(fd, resolved));
  return fd;
}

int rename(const char *from, const char *to) {
  char resolved[PATH_MAX];
  if (trap(RENAME, -1, from)) return -1;
  if (realpath(from, resolved) != nullptr) dprintf(journal, "rename\t%s\n", resolved);
  return REAL(rename)(from, to);
}

int unlink(const char *path) { return trap(UNLINK, -1, path) ? -1 : REAL(unlink)(path); }

int ftruncate64(int fd, off64_t size) { return trap(TRUNCATE, fd, nullptr) ? -1 : REAL(ftruncate64)(fd, size); }

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
  return trap(WRITE, fd, nullptr) ? -1 : REAL(pwrite64)(fd, bytes, size, offset);
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t offset) {
  return trap(WRITE, fd, nullptr) ? -1 : REAL(pwritev64)(fd, parts, count, offset);
}
