// Preloaded into servers and clients, so that the search decides what time it is.
//
// The file in QUORATE_CLOCK has two numbers of nanoseconds. The first is the date, which stands still between two
// writes. The second is added to the monotonic clocks, which keep running, so that sleeps and timers end.
//
// libfaketime 0.9.10 cannot do this: with it Redis does not start, and Python's `sleep` fails.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static const volatile struct { int64_t date, skipped; } *shared;

__attribute__((constructor)) static void start(void) {
    const char *path = getenv("QUORATE_CLOCK");
    int file = path ? open(path, O_RDONLY) : -1;
    if (file < 0) return;
    void *mapped = mmap(NULL, sizeof *shared, PROT_READ, MAP_SHARED, file, 0);
    if (mapped != MAP_FAILED) shared = mapped;
    close(file);
}

static int64_t total(struct timespec time) { return time.tv_sec * SECOND + time.tv_nsec; }

static struct timespec split(int64_t time) { return (struct timespec){time / SECOND, time % SECOND}; }

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result || !shared) return result;
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) *time = split(shared->date);
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_BOOTTIME)
        *time = split(total(*time) + shared->skipped);
    return 0;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    struct timespec now;
    (void)zone;
    clock_gettime(CLOCK_REALTIME, &now);
    *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

time_t time(time_t *copy) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return copy ? *copy = now.tv_sec : now.tv_sec;
}

// A deadline on one of these clocks, on the kernel's monotonic clock. Only a date is as large as 30 years.
static struct timespec unshifted(const struct timespec *deadline) {
    struct timespec now, real;
    clock_gettime(deadline->tv_sec > SECOND ? CLOCK_REALTIME : CLOCK_MONOTONIC, &now);
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &real);
    if (deadline->tv_sec > 4 * SECOND) return *deadline;
    int64_t left = total(*deadline) - total(now);
    return split(total(real) + (left > 0 ? left : 0));
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
    if (!(flags & TIMER_ABSTIME)) return REAL(clock_nanosleep)(clock, flags, time, left);
    struct timespec deadline = unshifted(time);
    return REAL(clock_nanosleep)(CLOCK_MONOTONIC, flags, &deadline, left);
}

int sem_clockwait(sem_t *restrict semaphore, clockid_t clock, const struct timespec *restrict time) {
    struct timespec deadline = unshifted(time);
    (void)clock;
    return REAL(sem_clockwait)(semaphore, CLOCK_MONOTONIC, &deadline);
}

int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict time) {
    return sem_clockwait(semaphore, CLOCK_REALTIME, time);
}

int pthread_cond_clockwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex, clockid_t clock,
                           const struct timespec *restrict time) {
    struct timespec deadline = unshifted(time);
    (void)clock;
    return REAL(pthread_cond_clockwait)(condition, mutex, CLOCK_MONOTONIC, &deadline);
}

int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict time) {
    return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, time);
}
