package dev.sluice.linux;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads and writes kernel settings in /proc/sys, by the names that sysctl(8) uses. Settings under
 * {@code net.} are those of the calling thread's network namespace. {@link TemporarySysctls} is for
 * changes that must be undone when the daemon stops.
 *
 * <p>Dots separate the parts of a name, as in {@code net.ipv4.conf.eth0.arp_ignore}, and a slash
 * inside a part stands for a dot, as in {@code net.ipv4.conf.eth0/100.arp_ignore}. If the first
 * separator is a slash, then slashes separate the parts and dots are literal: {@code
 * net/ipv4/conf/eth0.100/arp_ignore}.
 */
public final class Sysctl {
  private static final Path ROOT = Path.of("/proc/sys");

  private Sysctl() {}

  /** Returns the value without its line end, or empty if the kernel has no such setting. */
  public static Optional<String> read(String name) {
    // Use a single read. For a setting that consists of several numbers, later reads return
    // nothing.
    ByteBuffer value = ByteBuffer.allocate(4096);
    try (var file = Files.newByteChannel(interceptedPath(name))) {
      int _ = file.read(value);
      return Optional.of(StandardCharsets.UTF_8.decode(value.flip()).toString().strip());
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw failed(e, "open", "read sysctl " + name);
    }
  }

  public static void write(String name, String value) {
    try {
      Path _ =
          Files.writeString(
              interceptedPath(name), value, StandardCharsets.UTF_8, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw failed(e, "write", "set sysctl " + name + " to " + value);
    }
  }

  /**
   * Returns the name of a per-interface setting in the slash form, which is valid even if the
   * device name contains dots.
   */
  public static String of(String family, String device, String setting) {
    return "net/" + family + "/conf/" + device + "/" + setting;
  }

  /**
   * Returns the name of a per-interface setting in the dotted form that people use with sysctl(8).
   */
  public static String dotted(String family, String device, String setting) {
    return swapDotsAndSlashes(of(family, device, setting));
  }

  /** The file of a setting. */
  static Path path(String name) {
    int dot = name.indexOf('.');
    int slash = name.indexOf('/');
    boolean dotted = dot >= 0 && (slash < 0 || dot < slash);
    String relative = dotted ? swapDotsAndSlashes(name) : name;
    Path path = ROOT.resolve(relative).normalize();
    if (relative.startsWith("/") || !path.startsWith(ROOT) || path.equals(ROOT)) {
      throw new IllegalArgumentException("not the name of a sysctl: " + name);
    }
    return path;
  }

  private static String swapDotsAndSlashes(String name) {
    return name.replace('.', '\0').replace('/', '.').replace('\0', '/');
  }

  private static Path interceptedPath(String name) throws IOException {
    SyscallInterceptor interceptor = SyscallInterceptor.installed;
    int failure = interceptor == null ? 0 : interceptor.before("open", 0, 0);
    if (failure != 0) {
      throw new IOException(Errno.text(failure));
    }
    return path(name);
  }

  /** Recognizes a shortage by its text, because the JDK does not reveal the errno. */
  private static int errnoIn(String message) {
    for (int errno : new int[] {Errno.ENFILE, Errno.EMFILE, Errno.ENOMEM}) {
      if (message.toLowerCase(Locale.ROOT).endsWith(Errno.text(errno))) {
        return errno;
      }
    }
    return Errno.EINVAL; // /proc/sys rejects an invalid value with EINVAL
  }

  private static SyscallException failed(IOException e, String call, String attempt) {
    int errno =
        switch (e) {
          case NoSuchFileException _ -> Errno.ENOENT;
          case AccessDeniedException _ -> Errno.EACCES;
          default -> errnoIn(String.valueOf(e.getMessage()));
        };
    String reason = e.getMessage();
    SyscallException failure =
        new SyscallException(call, errno, attempt, reason == null ? "" : reason);
    SyscallException _ = (SyscallException) failure.initCause(e);
    return failure;
  }
}
