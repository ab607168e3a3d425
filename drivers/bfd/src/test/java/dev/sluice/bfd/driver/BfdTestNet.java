package dev.sluice.bfd.driver;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A segment of namespaces for one test: a switch and hosts 10.77.0.N/24 and fd77::N/64 on eth0.
 * Everything goes with {@link #close}.
 */
final class BfdTestNet implements AutoCloseable {
  private static final AtomicInteger COUNT = new AtomicInteger();
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final String prefix =
      "slcb" + ProcessHandle.current().pid() + "x" + COUNT.incrementAndGet();
  private final List<String> namespaces = new ArrayList<>();
  private final String segment = prefix + "s";

  BfdTestNet() {
    assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    assumeTrue(
        Files.isExecutable(Path.of("/usr/sbin/ip")) || Files.isExecutable(Path.of("/sbin/ip")),
        "needs iproute2");
    add(segment);
    all(segment, "link set lo up", "link add br0 type bridge mcast_snooping 0", "link set br0 up");
  }

  private void add(String namespace) {
    ip("netns", "add", namespace);
    namespaces.add(namespace);
  }

  /** Adds host 10.77.0.N; answers its namespace. */
  String host(int n) {
    add(prefix + "h" + n);
    plug(n);
    return prefix + "h" + n;
  }

  /** Gives a host its eth0. */
  void plug(int n) {
    all(
        prefix + "h" + n,
        "link set lo up",
        "link add eth0 type veth peer name p" + n + " netns " + segment,
        "address add 10.77.0." + n + "/24 dev eth0",
        "address add fd77::" + n + "/64 dev eth0 nodad",
        "link set eth0 up");
    ip("-n", segment, "link", "set", "p" + n, "master", "br0", "up");
  }

  /** Gives a host an eth1 on the same segment, without addresses. */
  void plugAgain(int n) {
    all(
        prefix + "h" + n,
        "link add eth1 type veth peer name q" + n + " netns " + segment,
        "link set eth1 up");
    ip("-n", segment, "link", "set", "q" + n, "master", "br0", "up");
  }

  /** Joins two hosts by a cable of their own: eth1 of both. */
  static void cable(String one, String other) {
    ip("-n", one, "link", "add", "eth1", "type", "veth", "peer", "name", "eth1", "netns", other);
    ip("-n", one, "link", "set", "eth1", "up");
    ip("-n", other, "link", "set", "eth1", "up");
  }

  /** Takes a host's eth0 away. */
  void unplug(int n) {
    ip("-n", prefix + "h" + n, "link", "delete", "eth0");
  }

  /** Drops all that a host sends to another from now on; it still hears. */
  void mute(int n, int other) {
    ip(
        "-n",
        prefix + "h" + n,
        "neighbour",
        "replace",
        "10.77.0." + other,
        "lladdr",
        "02:00:00:00:00:99",
        "dev",
        "eth0",
        "nud",
        "permanent");
  }

  /** Adds host 10.78.0.N, which reaches the others only by a router; answers its namespace. */
  String behindRouter(int n) {
    String router = host(254);
    String namespace = host(n);
    ip("-n", router, "address", "add", "10.78.0.254/24", "dev", "eth0");
    for (String setting :
        List.of("ip_forward=1", "conf.all.send_redirects=0", "conf.eth0.send_redirects=0")) {
      run(List.of("ip", "netns", "exec", router, "sysctl", "-qw", "net.ipv4." + setting));
    }
    ip("-n", namespace, "address", "flush", "dev", "eth0", "scope", "global");
    ip("-n", namespace, "address", "add", "10.78.0." + n + "/24", "dev", "eth0");
    ip("-n", namespace, "route", "add", "default", "via", "10.78.0.254");
    for (String host : List.copyOf(namespaces)) {
      if (!host.equals(segment) && !host.equals(router) && !host.equals(namespace)) {
        ip("-n", host, "route", "add", "10.78.0.0/24", "via", "10.77.0.254");
      }
    }
    return namespace;
  }

  /** Cuts a host's cable or mends it. */
  void cable(int n, boolean whole) {
    ip("-n", segment, "link", "set", "p" + n, whole ? "up" : "down");
  }

  static <T> T in(String namespace, Callable<T> task) {
    try {
      return NetworkNamespace.in(NetworkNamespace.named(namespace), task);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  static String ip(String... arguments) {
    List<String> command = new ArrayList<>(List.of("ip"));
    command.addAll(List.of(arguments));
    return run(command);
  }

  /** Several commands of ip in a namespace, by one process. */
  static void all(String namespace, String... commands) {
    String _ = run(List.of("ip", "-n", namespace, "-batch", "-"), String.join("\n", commands));
  }

  static String run(List<String> command) {
    return run(command, "");
  }

  private static String run(List<String> command, String input) {
    try {
      Process process = new ProcessBuilder(command).start();
      try (var to = process.outputWriter()) {
        to.write(input);
      }
      String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      // Apart: ip warns there of namespaces that other tests are taking down.
      String said = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.waitFor() != 0) {
        throw new IllegalStateException(String.join(" ", command) + ": " + text + said);
      }
      return text;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Looks again and again until it is so; what it was instead is in the message. */
  static void await(String what, BooleanSupplier condition, Supplier<?> instead) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(
            "waited and are not served for: " + what + "; there is " + instead.get());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
  }

  @Override
  public void close() {
    for (String namespace : namespaces.reversed()) {
      try {
        ip("netns", "delete", namespace);
      } catch (IllegalStateException e) {
        System.getLogger(BfdTestNet.class.getName())
            .log(System.Logger.Level.WARNING, "cleaning up", e);
      }
    }
  }
}
