package dev.sluice.linux.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A process that has a given socket open, with methods that read its current state from /proc
 * (proc(5)). The health check of a local program uses it to distinguish a frozen program from one
 * that is only at its connection limit.
 *
 * <p>Reading the descriptors of another user's process requires CAP_SYS_PTRACE. The methods may
 * block, so they are not for a thread with deadlines.
 *
 * @param parent the PID of the parent process
 * @param descriptor the socket's entry in /proc/PID/fd
 * @param target the link target of that entry, such as {@code socket:[12345]}
 */
public record SocketOwner(int pid, int parent, Path descriptor, String target) {
  private static final Path PROC = Path.of("/proc");

  /**
   * Only this many descriptors of a process are scanned. Listeners and epoll instances are opened
   * early, and a proxy may have a million descriptors.
   */
  private static final int MAX_DESCRIPTORS = 4096;

  /**
   * The kernel functions (wchan) in which a thread of a frozen version 2 cgroup sleeps. The
   * thread's state does not show that it is frozen.
   */
  private static final Set<String> FREEZER_FUNCTIONS = Set.of("do_freezer_trap", "get_signal");

  private static final Set<String> CONTAINER_RUNTIMES = Set.of("docker-proxy", "dockerd", "conmon");

  private static final Pattern EPOLL_ENTRY =
      Pattern.compile("tfd:.* events: +(\\p{XDigit}+) .* ino:(\\p{XDigit}+) .*");

  private static final long EPOLLIN = 1;
  private static final long EPOLLET = 1L << 31;

  /**
   * The CPU activity of a process, over all of its threads.
   *
   * @param contextSwitches the total number of context switches
   * @param runnable whether any thread is running or waiting for a CPU
   */
  public record Activity(long contextSwitches, boolean runnable) {}

  /**
   * Returns the processes that have a socket with one of these inodes open, among those that this
   * process may inspect.
   */
  public static List<SocketOwner> of(Set<Long> inodes) {
    Set<String> targets =
        inodes.stream().map(inode -> "socket:[" + inode + "]").collect(Collectors.toSet());
    List<SocketOwner> owners = new ArrayList<>();
    for (Path process : numberedEntries(PROC, Integer.MAX_VALUE)) {
      for (Path descriptor : numberedEntries(process.resolve("fd"), MAX_DESCRIPTORS)) {
        String target = linkTarget(descriptor);
        if (targets.contains(target)) {
          int pid = Integer.parseInt(process.getFileName().toString());
          int parent = Integer.parseInt(status(process).getOrDefault("PPid", "0"));
          owners.add(new SocketOwner(pid, parent, descriptor, target));
          break;
        }
      }
    }
    return owners;
  }

  /** Returns the process name, or an empty string if the process has exited. */
  public String name() {
    return read(folder().resolve("comm")).strip();
  }

  /**
   * Returns whether the process listens on a container's published port, while NAT sends the
   * clients directly to the container.
   */
  public boolean isContainerRuntime() {
    return CONTAINER_RUNTIMES.contains(name());
  }

  /** Whether the process still exists and has the socket open. */
  public boolean stillOwns() {
    return linkTarget(descriptor).equals(target);
  }

  /**
   * Returns whether a signal, a debugger or the cgroup freezer has stopped the process. State D
   * (disk wait) counts too, because the version 1 freezer shows that state.
   */
  public boolean isStopped() {
    String state = status(folder()).getOrDefault("State", "");
    return state.startsWith("T")
        || state.startsWith("t")
        || state.startsWith("D")
        || FREEZER_FUNCTIONS.contains(read(folder().resolve("wchan")).strip());
  }

  /** Returns whether any thread of the process is running or waiting for a CPU. */
  public boolean isRunnable() {
    return activity().map(Activity::runnable).orElse(false);
  }

  /** Returns the activity of all threads, or empty if the process has exited. */
  public Optional<Activity> activity() {
    List<Path> threads = numberedEntries(folder().resolve("task"), Integer.MAX_VALUE);
    long switches = 0;
    boolean runnable = false;
    for (Path thread : threads) {
      Map<String, String> status = status(thread);
      switches += Long.parseLong(status.getOrDefault("voluntary_ctxt_switches", "0"));
      switches += Long.parseLong(status.getOrDefault("nonvoluntary_ctxt_switches", "0"));
      runnable |= status.getOrDefault("State", "").startsWith("R");
    }
    return threads.isEmpty() ? Optional.empty() : Optional.of(new Activity(switches, runnable));
  }

  /**
   * Returns whether the process has a level-triggered epoll(7) registration for reading one of
   * these sockets. Edge-triggered registrations do not count, because programs keep them even while
   * they do not read.
   */
  public boolean polls(Set<Long> inodes) {
    return numberedEntries(folder().resolve("fd"), MAX_DESCRIPTORS).stream()
        .filter(fd -> linkTarget(fd).equals("anon_inode:[eventpoll]"))
        .anyMatch(fd -> polls(folder().resolve("fdinfo").resolve(fd.getFileName()), inodes));
  }

  /**
   * Returns whether these processes and their descendants verifiably hold no connection. Each of
   * their sockets must be one of the given TCP listeners, or a Unix socket that no client has
   * connected to. Any other socket, and any descriptor that cannot be read, may be a connection.
   */
  public static boolean holdNoConnection(List<SocketOwner> owners, Set<Long> listeners) {
    Set<Long> others = new HashSet<>();
    // The owners come first, because a busy program is then recognized without a scan of /proc.
    return !owners.isEmpty()
        && owners.stream().allMatch(owner -> addSockets(owner.folder(), others))
        && areIdle(others, listeners)
        && owners.stream()
            .flatMap(
                owner -> ProcessHandle.of(owner.pid).stream().flatMap(ProcessHandle::descendants))
            .allMatch(child -> addSockets(PROC.resolve(Long.toString(child.pid())), others))
        && areIdle(others, listeners);
  }

  /** Adds the inodes of a process's sockets, and returns whether all descriptors were readable. */
  private static boolean addSockets(Path process, Set<Long> inodes) {
    List<Path> descriptors = numberedEntries(process.resolve("fd"), MAX_DESCRIPTORS);
    for (Path descriptor : descriptors) {
      String target = linkTarget(descriptor);
      if (target.isEmpty()) {
        return false;
      }
      if (target.startsWith("socket:[")) {
        inodes.add(Long.parseLong(target, "socket:[".length(), target.length() - 1, 10));
      }
    }
    return descriptors.isEmpty()
        ? status(process).getOrDefault("State", "").startsWith("Z")
        : descriptors.size() < MAX_DESCRIPTORS;
  }

  private static boolean areIdle(Set<Long> sockets, Set<Long> listeners) {
    Set<Long> unexplained = new HashSet<>(sockets);
    unexplained.removeAll(listeners);
    if (!unexplained.isEmpty()) {
      // The columns are Num, RefCount, Protocol, Flags, Type, St, Inode and Path. An accepted
      // connection has the state 03, and the path of its listener.
      read(PROC.resolve("thread-self/net/unix"))
          .lines()
          .skip(1)
          .map(line -> line.strip().split(" +", 8))
          .filter(row -> row.length == 7 || (row.length == 8 && !row[5].equals("03")))
          .filter(row -> row[6].matches("[0-9]{1,18}"))
          .forEach(row -> unexplained.remove(Long.parseLong(row[6])));
    }
    return unexplained.isEmpty();
  }

  private static boolean polls(Path epoll, Set<Long> inodes) {
    try (BufferedReader in = Files.newBufferedReader(epoll, StandardCharsets.ISO_8859_1)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        Matcher entry = EPOLL_ENTRY.matcher(line);
        if (entry.matches()
            && inodes.contains(Long.parseUnsignedLong(entry.group(2), 16))
            && (Long.parseLong(entry.group(1), 16) & (EPOLLIN | EPOLLET)) == EPOLLIN) {
          return true;
        }
      }
    } catch (IOException _) {
      // The process has ended.
    }
    return false;
  }

  private Path folder() {
    return PROC.resolve(Integer.toString(pid));
  }

  private static Map<String, String> status(Path folder) {
    Map<String, String> fields = new HashMap<>();
    for (String line : read(folder.resolve("status")).split("\n", -1)) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    return fields;
  }

  // Lists the numerically named entries of a /proc directory. A process may exit at any moment, so
  // this method and the next two return an empty result instead of failing.

  private static List<Path> numberedEntries(Path folder, int limit) {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(folder)) {
      for (var each = all.iterator(); each.hasNext() && entries.size() < limit; ) {
        Path entry = each.next();
        if (Character.isDigit(entry.getFileName().toString().charAt(0))) {
          entries.add(entry);
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      return List.of();
    }
    return entries;
  }

  private static String linkTarget(Path link) {
    try {
      return Files.readSymbolicLink(link).toString();
    } catch (IOException _) {
      return "";
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return "";
    }
  }
}
