package dev.sluice.linux.process;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the process that holds a port, from /proc. Not for a thread that must not wait. */
public final class PortOwner {
  private static final Pattern BLANKS = Pattern.compile("\\s+");
  private static final int LOCAL_ADDRESS = 1;
  private static final int STATE = 3;
  private static final int INODE = 9;

  /** The state of a TCP socket that listens. */
  private static final String LISTENS = "0A";

  private PortOwner() {}

  /**
   * Another process that has a UDP port in the calling thread's network namespace: "bfdd (process
   * 123)". Empty when there is none, or we may not see it.
   */
  public static Optional<String> ofUdp(int port) {
    return of("udp", "", port);
  }

  /** Another process that listens at a TCP port in the calling thread's network namespace. */
  public static Optional<String> ofTcp(int port) {
    return of("tcp", LISTENS, port);
  }

  private static Optional<String> of(String protocol, String state, int port) {
    Set<String> sockets = new HashSet<>();
    for (String table : List.of(protocol, protocol + "6")) {
      sockets.addAll(sockets(Path.of("/proc/thread-self/net", table), state, port));
    }
    long ours = ProcessHandle.current().pid();
    return sockets.isEmpty()
        ? Optional.empty()
        : Processes.all().stream()
            .filter(process -> process.pid() != ours && holds(process.pid(), sockets))
            .map(process -> plain(process.name()) + " (process " + process.pid() + ")")
            .findFirst();
  }

  /** Any user may name a process with what a terminal obeys. */
  private static String plain(String name) {
    return name.replaceAll("\\p{C}", "?");
  }

  /** The sockets of a port, as /proc/PID/fd shows them. */
  private static Set<String> sockets(Path table, String state, int port) {
    Set<String> found = new HashSet<>();
    String end = ":%04X".formatted(port);
    try (var lines = Files.lines(table)) {
      lines
          .map(line -> BLANKS.split(line.strip(), -1))
          .filter(row -> row.length > INODE && row[LOCAL_ADDRESS].endsWith(end))
          .filter(row -> state.isEmpty() || row[STATE].equals(state))
          .forEach(row -> found.add("socket:[" + row[INODE] + "]"));
    } catch (IOException _) {
      // No such family here.
    }
    return found;
  }

  private static boolean holds(int pid, Set<String> sockets) {
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(Path.of("/proc", Integer.toString(pid), "fd"))) {
      for (Path file : files) {
        if (sockets.contains(Files.readSymbolicLink(file).toString())) {
          return true;
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      // It ended while we looked, or is none of our business.
    }
    return false;
  }
}
