package dev.sluice.api.control;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The network namespace of a command or a daemon; a table of services belongs to one. */
public final class CurrentNetns {
  private static final Path LINK = Path.of("/proc/thread-self/ns/net");
  private static final Path NAMES = Path.of("/run/netns");

  private CurrentNetns() {}

  /** The kernel's word for that of the calling thread: {@code net:[4026531840]}; null: unknown. */
  public static @Nullable String word() {
    try {
      return Files.readSymbolicLink(LINK).toString();
    } catch (IOException e) {
      return null;
    }
  }

  /** The name that {@code ip netns} has for a namespace, else the kernel's word. */
  public static String name(String word) {
    try (var names = Files.newDirectoryStream(NAMES)) {
      for (Path name : names) {
        if (word.equals("net:[" + Files.getAttribute(name, "unix:ino") + "]")) {
          return "'" + name.getFileName() + "'";
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      // Nobody has named any.
    }
    return word;
  }
}
