package dev.sluice.linux.bpf;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.sluice.linux.Accounts;
import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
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
 * The file system in which maps and links outlive the process that made them.
 *
 * <p>It is {@code /sys/fs/bpf} where that is a bpffs. Under {@code ip netns exec}, {@code /sys} is
 * another mount that dies with the process, so the calls here run on one thread of their own, which
 * then joins the mount namespace of process 1, or where that is not permitted that of the nearest
 * ancestor with another one than ours. Where there is no bpffs on {@code /sys/fs/bpf} one is
 * mounted, as systemd does.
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

  /** The namespace that was joined first, kept open: the ancestor that led to it may end. */
  private static int outer = -1;

  private final ExecutorService thread;

  private BpfFs(ExecutorService thread) {
    this.thread = thread;
  }

  /**
   * Finds a bpffs that lives on, or mounts one.
   *
   * @throws BpfException when there is none and none can be mounted
   */
  public static BpfFs open() {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("sluice-bpffs").daemon(true).factory());
    BpfFs fs = new BpfFs(thread);
    try {
      fs.call(() -> {
        settle();
        return true;
      });
    } catch (RuntimeException e) {
      thread.shutdown();
      throw e;
    }
    return fs;
  }

  private static void settle() {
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
    if (outer < 0) {
      Path namespace = outerNamespace().orElse(null);
      if (namespace == null) {
        return;
      }
      int fd =
          OPEN.call(state, address(arena.allocateFrom(namespace.toString())), O_RDONLY_CLOEXEC);
      state.orThrow(fd, "open", "open the mount namespace " + namespace);
      outer = fd;
    }
    int result = UNSHARE.call(state, CLONE_FS);
    state.orThrow(result, "unshare", "unshare the file system root of the bpffs thread");
    result = SETNS.call(state, outer, CLONE_NEWNS);
    state.orThrow(result, "setns", "enter the mount namespace outside of this one");
  }

  /** The mount namespace that lives on when ours does not; empty: ours is it, as far as we see. */
  private static Optional<Path> outerNamespace() {
    Optional<String> own = namespace(Path.of("/proc/thread-self/ns/mnt"));
    Path init = Path.of("/proc/1/ns/mnt");
    Optional<String> inits = namespace(init);
    if (inits.isPresent()) {
      return inits.equals(own) ? Optional.empty() : Optional.of(init);
    }
    // Process 1 has capabilities that we have not, so its namespace is closed to us. The namespace
    // of the process that called ip netns exec is as good: nearest first.
    Optional<ProcessHandle> ancestor = ProcessHandle.current().parent();
    while (ancestor.isPresent() && ancestor.get().pid() > 1) {
      Path candidate = Path.of("/proc", Long.toString(ancestor.get().pid()), "ns/mnt");
      Optional<String> its = namespace(candidate);
      if (its.isEmpty()) {
        break;
      }
      if (!its.equals(own)) {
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
      MemorySegment answer = arena.allocate(256, 8);
      Sys.CallState state = Sys.CallState.in(arena);
      int result =
          STATFS.call(state, address(arena.allocateFrom(path.toString())), address(answer));
      return result == 0 && answer.get(JAVA_LONG, 0) == BPF_FS_MAGIC;
    }
  }

  /** An interrupt waits: what was asked for is soon done, and nobody could undo it later. */
  private <T> T call(Callable<T> task) {
    Future<T> answer = thread.submit(task);
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return answer.get();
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
   * Makes a directory that only we see, and those above it.
   *
   * @throws BpfException when one of them is another user's, who could put his maps in place of
   *     ours
   */
  public void makeDirectories(Path directory) {
    call(() -> {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      for (Path p = directory; p != null && !p.equals(ROOT); p = p.getParent()) {
        requireOurs(p);
      }
      return true;
    });
  }

  private static void requireOurs(Path directory) throws IOException {
    var facts =
        Files.readAttributes(directory, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    boolean ours =
        Integer.valueOf(Accounts.effectiveUid())
            .equals(Files.getAttribute(directory, "unix:uid", LinkOption.NOFOLLOW_LINKS));
    if (!facts.isDirectory()
        || !ours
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

  /** The names in a directory, sorted; none when it does not exist. */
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
        Bpf.Call call = Bpf.call();
        call.putAddress(0, arena.allocateFrom(at.toString())).putInt(8, fd);
        return call.bpf(Bpf.OBJ_PIN, "pin " + at);
      }
    });
  }

  /** A new descriptor of what is pinned there; empty when nothing is. */
  public OptionalInt get(Path at) {
    return call(() -> {
      try (Arena arena = Arena.ofConfined()) {
        Bpf.Call call = Bpf.call();
        call.putAddress(0, arena.allocateFrom(at.toString()));
        int fd = call.bpf(Bpf.OBJ_GET);
        if (fd == -Errno.ENOENT) {
          return OptionalInt.empty();
        }
        if (fd < 0) {
          throw Bpf.failure(-fd, "open the pin " + at);
        }
        return OptionalInt.of(fd);
      }
    });
  }

  /** Removes a pin; false when there was none. */
  public boolean unpin(Path at) {
    return call(() -> Files.deleteIfExists(at));
  }

  /** Removes a directory when it is empty; false when it is not, or is not there. */
  public boolean removeDirectory(Path directory) {
    return call(() -> {
      try {
        return Files.deleteIfExists(directory);
      } catch (DirectoryNotEmptyException e) {
        return false;
      }
    });
  }

  /** Ends the thread; pins stay. */
  @Override
  public void close() {
    thread.shutdown();
  }
}
