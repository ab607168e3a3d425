package dev.sluice.linux.bpf;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnixAccounts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Pins BPF maps, programs and links in the BPF file system (bpffs). Pinned objects outlive the
 * process that created them, so the data plane keeps forwarding while the daemon restarts.
 *
 * <p>The file system is {@code /sys/fs/bpf}. Under {@code ip netns exec}, however, {@code /sys} is
 * a private mount that disappears with the process. If {@code /sys/fs/bpf} is not a bpffs, this
 * class therefore joins the mount namespace of process 1 or, if that is not permitted, that of the
 * nearest ancestor process whose namespace differs. If there is still no bpffs, it mounts one, as
 * systemd does.
 *
 * <p>Joining a mount namespace changes the whole thread, so all operations run on a dedicated
 * thread, {@code sluice-bpffs}, while the caller waits.
 */
public final class BpfFs implements AutoCloseable {
  /** The usual path of bpffs. */
  public static final Path ROOT = Path.of("/sys/fs/bpf");

  private static final long BPF_FS_MAGIC = 0xcafe4a11L;
  private static final int CLONE_FS = 0x200;
  private static final int CLONE_NEWNS = 0x20000;
  private static final int O_RDONLY_CLOEXEC = 0x80000;

  private static final CFunction STATFS = Sys.bind("statfs");
  private static final CFunction UNSHARE = Sys.bind("unshare");
  private static final CFunction SETNS = Sys.bind("setns");
  private static final CFunction OPEN = Sys.bind("open");
  private static final CFunction MOUNT = Sys.bind("mount");

  /**
   * The descriptor of the outer mount namespace, or -1. It stays open, because the ancestor through
   * which it was found may exit.
   */
  private static int outerNamespaceFd = -1;

  private final ExecutorService thread;

  private BpfFs(ExecutorService thread) {
    this.thread = thread;
  }

  /**
   * Finds a bpffs that outlives this process, or mounts one.
   *
   * @throws BpfException if there is none and none can be mounted
   */
  public static BpfFs open() {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("sluice-bpffs").daemon(true).factory());
    BpfFs fs = new BpfFs(thread);
    try {
      fs.call(() -> {
        findOrMount();
        return true;
      });
    } catch (RuntimeException e) {
      thread.shutdown();
      throw e;
    }
    return fs;
  }

  private static void findOrMount() {
    if (isBpfFs(ROOT)) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      Sys.CallState state = Sys.CallState.in(arena);
      joinOuter(arena, state);
      if (isBpfFs(ROOT)) {
        return;
      }
      MemorySegment bpf = arena.allocateFrom("bpf");
      int result =
          MOUNT.call(
              state,
              address(bpf),
              address(arena.allocateFrom(ROOT.toString())),
              address(bpf),
              0,
              // The kernel's default is a directory that anybody may write to.
              address(arena.allocateFrom("mode=0700")));
      state.orThrow(result, "mount", "mount a bpffs on " + ROOT);
    } catch (SyscallException e) {
      throw new BpfException(
          "no bpffs on "
              + ROOT
              + " and none can be mounted ("
              + e.getMessage()
              + "). Forwarding could not outlive the daemon. Run as root, or mount it:"
              + " mount -t bpf bpf /sys/fs/bpf",
          e);
    }
  }

  private static synchronized void joinOuter(Arena arena, Sys.CallState state) {
    if (outerNamespaceFd < 0) {
      Path namespace = outerNamespace().orElse(null);
      if (namespace == null) {
        return;
      }
      int fd =
          OPEN.call(state, address(arena.allocateFrom(namespace.toString())), O_RDONLY_CLOEXEC);
      state.orThrow(fd, "open", "open the mount namespace " + namespace);
      outerNamespaceFd = fd;
    }
    int result = UNSHARE.call(state, CLONE_FS);
    state.orThrow(result, "unshare", "unshare the file system root of the bpffs thread");
    result = SETNS.call(state, outerNamespaceFd, CLONE_NEWNS);
    state.orThrow(result, "setns", "enter the mount namespace outside of this one");
  }

  /**
   * Returns a mount namespace that outlives this process's own. Returns empty if this process is
   * already in it, or if no other one is visible.
   */
  private static Optional<Path> outerNamespace() {
    Optional<String> current = namespace(Path.of("/proc/thread-self/ns/mnt"));
    Path init = Path.of("/proc/1/ns/mnt");
    Optional<String> inits = namespace(init);
    if (inits.isPresent()) {
      return inits.equals(current) ? Optional.empty() : Optional.of(init);
    }
    // Process 1 has capabilities that this process lacks, so its namespace cannot be read. The
    // namespace of the process that ran "ip netns exec" serves as well. Try the nearest ancestor
    // first.
    Optional<ProcessHandle> ancestor = ProcessHandle.current().parent();
    while (ancestor.isPresent() && ancestor.get().pid() > 1) {
      Path candidate = Path.of("/proc", Long.toString(ancestor.get().pid()), "ns/mnt");
      Optional<String> ancestorNamespace = namespace(candidate);
      if (ancestorNamespace.isEmpty()) {
        break;
      }
      if (!ancestorNamespace.equals(current)) {
        return Optional.of(candidate);
      }
      ancestor = ancestor.get().parent();
    }
    return Optional.empty();
  }

  private static Optional<String> namespace(Path link) {
    try {
      return Optional.of(Files.readSymbolicLink(link).toString());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static boolean isBpfFs(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment statfs = arena.allocate(256, 8);
      Sys.CallState state = Sys.CallState.in(arena);
      int result =
          STATFS.call(state, address(arena.allocateFrom(path.toString())), address(statfs));
      if (result < 0 && Errno.isTransient(state.errno())) {
        // A second mount would hide the pins of every plane on this host.
        throw new SyscallException("statfs", state.errno(), "look for a bpffs on " + path);
      }
      return result == 0 && statfs.get(JAVA_LONG, 0) == BPF_FS_MAGIC;
    }
  }

  /**
   * Runs a task on the bpffs thread and waits for it. An interrupt is deferred until the task ends,
   * because tasks are short and nobody could undo an abandoned one.
   */
  private <T> T call(Callable<T> task) {
    Future<T> future = thread.submit(task);
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return future.get();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case RuntimeException r -> throw r;
        case IOException io -> throw new UncheckedIOException(io);
        case Error error -> throw error;
        case null, default -> throw new AssertionError(e);
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Creates a directory and its parents, accessible only to this process's user.
   *
   * @throws BpfException if another user owns or may write to one of the directories, and so could
   *     replace the pinned maps
   */
  public void makeDirectories(Path directory) {
    call(() -> {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      for (Path p = directory; p != null && !p.equals(ROOT); p = p.getParent()) {
        requirePrivateDirectory(p);
      }
      return true;
    });
  }

  private static void requirePrivateDirectory(Path directory) throws IOException {
    var facts =
        Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    boolean ownedByThisUser =
        Integer.valueOf(UnixAccounts.effectiveUid())
            .equals(Files.getAttribute(directory, "unix:uid", LinkOption.NOFOLLOW_LINKS));
    if (!facts.isDirectory()
        || !ownedByThisUser
        || facts.permissions().contains(PosixFilePermission.GROUP_WRITE)
        || facts.permissions().contains(PosixFilePermission.OTHERS_WRITE)) {
      throw new BpfException(
          directory
              + " belongs to "
              + facts.owner().getName()
              + " with permissions "
              + PosixFilePermissions.toString(facts.permissions())
              + ": other users could replace the objects that are pinned there; remove it",
          null);
    }
  }

  /** Returns the sorted names in a directory, or an empty list if the directory does not exist. */
  public List<String> list(Path directory) {
    return call(() -> {
      try (Stream<Path> entries = Files.list(directory)) {
        return entries.map(p -> String.valueOf(p.getFileName())).sorted().toList();
      } catch (NoSuchFileException e) {
        return List.of();
      }
    });
  }

  /** Pins a map, program or link; a dot in the file's name is not permitted. */
  public void pin(int fd, Path at) {
    call(() -> {
      try (Arena arena = Arena.ofConfined()) {
        BpfSyscall.Call call = BpfSyscall.call();
        call.putAddress(0, arena.allocateFrom(at.toString())).putInt(8, fd);
        return call.bpf(BpfSyscall.OBJ_PIN, "pin " + at);
      }
    });
  }

  /**
   * Opens the object that is pinned at a path and returns a new descriptor, or empty if nothing is
   * pinned there.
   */
  public OptionalInt get(Path at) {
    return call(() -> {
      try (Arena arena = Arena.ofConfined()) {
        BpfSyscall.Call call = BpfSyscall.call();
        call.putAddress(0, arena.allocateFrom(at.toString()));
        int fd = call.bpf(BpfSyscall.OBJ_GET);
        if (fd == -Errno.ENOENT) {
          return OptionalInt.empty();
        }
        if (fd < 0) {
          throw BpfSyscall.failure(-fd, "open the pin " + at);
        }
        return OptionalInt.of(fd);
      }
    });
  }

  /** Removes a pin. Returns false if there was none. */
  public boolean unpin(Path at) {
    return call(() -> Files.deleteIfExists(at));
  }

  /** Removes a directory. Returns false if the directory is not empty or does not exist. */
  public boolean removeDirectory(Path directory) {
    return call(() -> {
      try {
        return Files.deleteIfExists(directory);
      } catch (DirectoryNotEmptyException e) {
        return false;
      }
    });
  }

  /** Stops the bpffs thread. Pinned objects remain. */
  @Override
  public void close() {
    thread.shutdown();
  }
}
