// Preloaded into a server, this adds FLUSH_DELAY_US to each of its flushes, like the round trip to network storage.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unistd.h>

static int (*next_fsync)(int), (*next_fdatasync)(int);

[[gnu::constructor]] static void resolve(void) {
  next_fsync = dlsym(RTLD_NEXT, "fsync");
  next_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
}

// The delay follows the flush, so that a write made in the meantime still needs a flush of its own.
static int delayed(int result) {
  if (result == 0) usleep(FLUSH_DELAY_US);
  return result;
}

int fsync(int descriptor) { return delayed(next_fsync(descriptor)); }
int fdatasync(int descriptor) { return delayed(next_fdatasync(descriptor)); }
