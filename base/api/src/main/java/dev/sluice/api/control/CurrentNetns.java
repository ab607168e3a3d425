package dev.sluice.api.control;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the network namespace of the calling thread, by reading {@code /proc}. A table of
 * services belongs to one namespace, so a command such as {@code ipvsadm} sends its namespace with
 * a request, and the daemon compares it with its own.
 */
public final class CurrentNetns {
  private static final Path LINK = Path.of("/proc/thread-self/ns/net");
  private static final Path NAMED_NAMESPACES_DIR = Path.of("/run/netns");

  private CurrentNetns() {}

  /**
   * Returns the kernel's ID of the calling thread's namespace, such as {@code net:[4026531840]}, or
   * null if it cannot be read.
   */
  public static @Nullable String id() {
    try {
      return Files.readSymbolicLink(LINK).toString();
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Returns the name that {@code ip netns} has for a namespace, or the ID itself if the namespace
   * has no name.
   */
  public static String name(String id) {
    try (var names = Files.newDirectoryStream(NAMED_NAMESPACES_DIR)) {
      for (Path name : names) {
        if (id.equals("net:[" + Files.getAttribute(name, "unix:ino") + "]")) {
          return "'" + name.getFileName() + "'";
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      // No namespace has a name.
    }
    return id;
  }
}
