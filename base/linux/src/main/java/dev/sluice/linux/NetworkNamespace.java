package dev.sluice.linux;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Identifies and enters Linux network namespaces.
 *
 * <p>A network namespace is a property of a thread, and a new thread inherits it from the thread
 * that starts it. Sockets, including netlink sockets, and files under {@code /proc/sys/net} belong
 * to the namespace of the thread that opens them, and stay there. Code can therefore open a socket
 * with {@link #in} and use it from any other thread.
 */
public final class NetworkNamespace {
  private static final int CLONE_NEWNET = 0x40000000;
  private static final CFunction SETNS = Sys.bind("setns");

  private NetworkNamespace() {}

  /** The inode that identifies the calling thread's namespace. */
  public static long currentInode() {
    return inode(Path.of("/proc/thread-self/ns/net"));
  }

  /** Returns the inode of a namespace file, which identifies the namespace. */
  public static long inode(Path nsFile) {
    try {
      return ((Number) Files.getAttribute(nsFile, "unix:ino")).longValue();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the network namespace " + nsFile, e);
    }
  }

  /** The file of a namespace made by {@code ip netns add NAME}. */
  public static Path named(String name) {
    return Path.of("/run/netns", name);
  }

  /**
   * Moves the calling platform thread into a namespace permanently, so use a dedicated thread.
   * Requires CAP_SYS_ADMIN.
   */
  public static void enter(Path nsFile) {
    if (Thread.currentThread().isVirtual()) {
      throw new IllegalStateException("a virtual thread would take its carrier along");
    }
    String attempt = "enter the network namespace " + nsFile;
    int fd = Fd.Open.file(nsFile.toString(), Fd.O_RDONLY, attempt);
    Sys.CallState errno = ThreadBuffers.current().errno;
    try {
      int result = SETNS.call(errno, fd, CLONE_NEWNET);
      long _ = errno.orThrow(result, "setns", attempt);
    } finally {
      Fd.close(fd);
    }
  }

  /**
   * Runs a task inside a namespace, on a new platform thread, and waits for its result.
   *
   * @throws Exception if the task throws it
   */
  public static <T> T in(Path nsFile, Callable<T> task) throws Exception {
    FutureTask<T> inside =
        new FutureTask<>(() -> {
          enter(nsFile);
          return task.call();
        });
    Thread _ = Thread.ofPlatform().name("netns-" + nsFile.getFileName()).daemon().start(inside);
    try {
      return inside.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case Exception cause -> throw cause;
        case Error cause -> throw cause;
        case null, default -> throw e;
      }
    }
  }
}
