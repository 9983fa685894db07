// The library that is preloaded into servers and clients is this file, clock.c and random.c, one after the other.
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define KERNEL(number, ...) kernel(number, (long[6]){__VA_ARGS__})
#define NAMES 1021

// The file in QUORATE_CLOCK. `Field` in clock.py describes it.
static volatile struct {
    int64_t date, stopped, offset, skipped, slept, hurry, seed, fixes_pid;
    // How many processes have started, by a hash of their names.
    uint32_t starts[NAMES];
} *shared;

static int has_threads;

// This library replaces `syscall`. Allocators call it while they start, when an older `dlsym` would call them back.
static long kernel(long number, const long words[6]) {
#ifdef __x86_64__
    register long fourth __asm__("r10") = words[3], fifth __asm__("r8") = words[4], sixth __asm__("r9") = words[5];
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(words[0]), "S"(words[1]), "d"(words[2]), "r"(fourth), "r"(fifth), "r"(sixth)
                     : "rcx", "r11", "memory");
    if (number >= 0 || number < -4095) return number;
    errno = -number;
    return -1;
#else
    static long (*real)(long, ...);
    if (!real) real = REAL(syscall);
    return real(number, words[0], words[1], words[2], words[3], words[4], words[5]);
#endif
}

__attribute__((constructor(101))) static void map_shared(void) {
    const char *path = getenv("QUORATE_CLOCK");
    if (!path) return;
    // A server may run as another user. It only reads, and a private mapping shows changes until it is written.
    int writable = open(path, O_RDWR);
    int file = writable < 0 ? open(path, O_RDONLY) : writable;
    if (file < 0) return;
    void *mapped = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, writable < 0 ? MAP_PRIVATE : MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) shared = mapped;
    close(file);
}
