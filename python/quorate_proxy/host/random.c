// Makes the random bytes of a client a function of its seed, so that it sends the same requests in every run.
//
// Each thread has its own stream, so that their order does not matter. A new thread or a fork continues from the
// stream of its parent. A new program begins from its name, and from how many of that name have started before.

// Above the largest id of Linux, so that a signal to such an id reaches no other process.
#define FIRST_PID 5000000
#define DEVICE_BYTES (1 << 20)

static __thread uint64_t stream __attribute__((tls_model("initial-exec")));
static pid_t fixed_pid;

// SplitMix64.
static uint64_t draw(void) {
    uint64_t value = stream += 0x9e3779b97f4a7c15;
    value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
    value = (value ^ value >> 27) * 0x94d049bb133111eb;
    return value ^ value >> 31;
}

static void before_fork(void) { draw(); }

static void begin_process(void) {
    stream = ~draw();
    fixed_pid = shared->fixes_pid ? FIRST_PID + stream % FIRST_PID : 0;
}

__attribute__((constructor(102))) static void seed_process(void) {
    if (!shared || !shared->seed) return;
    for (const char *letter = program_invocation_short_name; *letter; letter++) stream = draw() + *letter;
    uint32_t earlier = __atomic_fetch_add(&shared->starts[stream % NAMES], 1, __ATOMIC_RELAXED);
    stream = draw() + (shared->seed << 32) + earlier;
    begin_process();
    pthread_atfork(before_fork, NULL, begin_process);
}

struct thread {
    void *(*run)(void *);
    void *argument;
    uint64_t stream;
};

static void *begin_thread(void *given) {
    struct thread thread = *(struct thread *)given;
    free(given);
    stream = thread.stream;
    return thread.run(thread.argument);
}

int pthread_create(pthread_t *restrict id, const pthread_attr_t *restrict options, void *(*run)(void *), void *restrict argument) {
    has_threads = 1;
    struct thread *thread = stream ? malloc(sizeof *thread) : NULL;
    if (!thread) return REAL(pthread_create)(id, options, run, argument);
    *thread = (struct thread){run, argument, draw()};
    int error = REAL(pthread_create)(id, options, begin_thread, thread);
    if (error) free(thread);
    return error;
}

ssize_t getrandom(void *bytes, size_t size, unsigned flags) {
    if (!stream) return KERNEL(SYS_getrandom, (long)bytes, size, flags);
    for (size_t at = 0; at < size; at += 8) {
        uint64_t value = draw();
        memcpy((char *)bytes + at, &value, size - at < 8 ? size - at : 8);
    }
    return size;
}

int getentropy(void *bytes, size_t size) { return getrandom(bytes, size, 0) < 0 ? -1 : 0; }

// A file in the place of one of the kernel's random files, or -1 for any other path.
static int random_file(const char *path) {
    if (!stream) return -1;
    int is_uuid = !strcmp(path, "/proc/sys/kernel/random/uuid");
    if (!is_uuid && strcmp(path, "/dev/urandom") && strcmp(path, "/dev/random")) return -1;
    int file = memfd_create("random", 0);
    uint16_t parts[2048];
    if (is_uuid) {
        getrandom(parts, 16, 0);
        dprintf(file, "%04x%04x-%04x-4%03x-%04x-%04x%04x%04x\n", parts[0], parts[1], parts[2], parts[3] >> 4,
                parts[4] >> 2 | 0x8000, parts[5], parts[6], parts[7]);
    }
    for (size_t size = 0; !is_uuid && size < DEVICE_BYTES; size += sizeof parts)
        if (write(file, parts, getrandom(parts, sizeof parts, 0)) < 0) break;
    lseek(file, 0, SEEK_SET);
    return file;
}

int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    int file = random_file(path);
    return file < 0 ? openat(AT_FDCWD, path, flags, mode) : file;
}

FILE *fopen(const char *restrict path, const char *restrict mode) {
    int file = random_file(path);
    return file < 0 ? REAL(fopen)(path, mode) : fdopen(file, mode);
}

int open64(const char *, int, ...) __attribute__((alias("open")));
FILE *fopen64(const char *restrict, const char *restrict) __attribute__((alias("fopen")));

pid_t getpid(void) { return fixed_pid ? fixed_pid : KERNEL(SYS_getpid, 0); }

int kill(pid_t pid, int number) { return KERNEL(SYS_kill, pid == getpid() ? KERNEL(SYS_getpid, 0) : pid, number); }

// Rust and others reach `getrandom`, and wait for deadlines, through this function.
long syscall(long number, ...) {
    long words[6];
    va_list rest;
    va_start(rest, number);
    for (int at = 0; at < 6; at++) words[at] = va_arg(rest, long);
    va_end(rest);
    if (number == SYS_getrandom) return getrandom((void *)words[0], words[1], words[2]);
    struct timespec deadline;
    if (number == SYS_futex && ((int)words[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && words[3]) {
        deadline = unshifted((struct timespec *)words[3]);
        words[1] &= ~FUTEX_CLOCK_REALTIME;
        words[3] = (long)&deadline;
    }
    return kernel(number, words);
}
