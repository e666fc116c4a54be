// Preloaded into a process, this blocks its durable writes for as long as the file $HANG_WHILE exists.
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char *marker;

__attribute__((constructor)) static void read_marker(void) { marker = getenv("HANG_WHILE"); }

static void block(void) {
  struct stat unused;
  while (marker != NULL && stat(marker, &unused) == 0) poll(NULL, 0, 20);
}

int fsync(int file) {
  block();
  return syscall(SYS_fsync, file);
}

int fdatasync(int file) {
  block();
  return syscall(SYS_fdatasync, file);
}

ssize_t pwrite64(int file, const void *buffer, size_t length, off64_t offset) {
  int flags = fcntl(file, F_GETFL);
  if (flags != -1 && (flags & O_DSYNC) != 0) block();
  return syscall(SYS_pwrite64, file, buffer, length, offset);
}
