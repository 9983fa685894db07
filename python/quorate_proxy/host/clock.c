// Lets the search decide what time it is.
//
// libfaketime 0.9.10 cannot do this: with it Redis does not start, and Python's `sleep` fails.

#define SECOND 1000000000LL

// `Hurry` in clock.py.
enum { NEVER, AFTER_REPLY, IN_LOOP };

static int has_connected;

static int64_t total(struct timespec time) { return time.tv_sec * SECOND + time.tv_nsec; }

static struct timespec split(int64_t time) { return (struct timespec){time / SECOND, time % SECOND}; }

static int64_t monotonic(int64_t real) {
    // Each reading of a stopped clock takes a microsecond, so that no duration is zero, and a busy wait ends.
    static int64_t readings;
    int64_t stopped = shared->stopped;
    int64_t spent = __atomic_add_fetch(&readings, stopped != 0, __ATOMIC_RELAXED) * 1000;
    return (stopped ? stopped : real + shared->offset) + shared->skipped + shared->slept + spent;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_BOOTTIME) clock = CLOCK_MONOTONIC;
    int result = KERNEL(SYS_clock_gettime, clock, (long)time);
    if (result || !shared) return result;
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) *time = split(shared->date);
    if (clock == CLOCK_MONOTONIC) *time = split(monotonic(total(*time)));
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
    KERNEL(SYS_clock_gettime, CLOCK_MONOTONIC, (long)&real);
    if (deadline->tv_sec > 4 * SECOND) return *deadline;
    int64_t left = total(*deadline) - total(now);
    return split(total(real) + (left > 0 ? left : 0));
}

int connect(int socket, const struct sockaddr *address, socklen_t size) {
    has_connected = 1;
    return KERNEL(SYS_connect, socket, (long)address, size);
}

// Lets the first sleep after a reply pass at once, unless it may be the timer of a watchdog, or wait for a child.
static int skips(int64_t duration) {
    if (!shared || shared->hurry == NEVER || duration <= 0) return 0;
    int is_main = KERNEL(SYS_gettid, 0) == KERNEL(SYS_getpid, 0);
    if (!(shared->hurry == IN_LOOP ? is_main : has_connected && !has_threads)) return 0;
    siginfo_t child;
    if (!waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT)) return 0;
    shared->hurry = NEVER;
    shared->slept += duration;
    return 1;
}

int nanosleep(const struct timespec *time, struct timespec *left) {
    return time->tv_sec < SECOND && skips(total(*time)) ? 0 : REAL(nanosleep)(time, left);
}

unsigned sleep(unsigned seconds) { return skips(seconds * SECOND) ? 0 : REAL(sleep)(seconds); }

int usleep(useconds_t micros) { return skips(micros * 1000LL) ? 0 : REAL(usleep)(micros); }

// Python 3.10 sleeps in this way.
int select(int count, fd_set *restrict reads, fd_set *restrict writes, fd_set *restrict errors, struct timeval *restrict time) {
    if (!count && time && time->tv_sec < SECOND && skips(time->tv_sec * SECOND + time->tv_usec * 1000)) return 0;
    return REAL(select)(count, reads, writes, errors, time);
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
    struct timespec start = {0, 0};
    if (flags & TIMER_ABSTIME) clock_gettime(clock, &start);
    if (time->tv_sec < SECOND && skips(total(*time) - total(start))) return 0;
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
