package dev.sluice.vrrp.driver;

import static java.util.stream.Collectors.toMap;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.EmptyConfiguration;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.config.model.track.Tracking;
import dev.sluice.config.model.track.VrrpScript;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.Notification;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.model.vrrp.VrrpSyncGroup;
import dev.sluice.linux.testing.TestNet;
import dev.sluice.vrrp.DesiredVrrpConfig;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpEvent;
import dev.sluice.vrrp.VrrpListener;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.lang.reflect.Field;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A driver in a namespace, and what it said. */
final class TestRouter implements AutoCloseable {
  final String namespace;
  final List<VrrpEvent> events = new CopyOnWriteArrayList<>();
  final VrrpDriver driver;
  volatile VrrpStatus status = VrrpStatus.NONE;

  /** Runs on the VRRP thread after each event has been recorded. */
  volatile Consumer<VrrpEvent> onEvent = _ -> {};

  TestRouter(String namespace) {
    this(namespace, null);
  }

  /** With a file by which it goes on where a killed predecessor left off. */
  TestRouter(String namespace, @Nullable Path lastAdverts) {
    this(namespace, lastAdverts, VrrpNftablesFirewall.DEFAULT_TABLE);
  }

  /** A router with its own table of nftables, as several in one namespace need. */
  TestRouter(String namespace, @Nullable Path lastAdverts, String table) {
    this.namespace = namespace;
    this.driver = TestNet.in(namespace, () -> VrrpDriver.start(new Recorder(), lastAdverts, table));
  }

  private final class Recorder implements VrrpListener {
    @Override
    public void on(VrrpEvent event) {
      events.add(event);
      onEvent.accept(event);
    }

    @Override
    public void onStatusChanged(VrrpStatus next) {
      status = next;
    }
  }

  /** Computes a value on the VRRP thread, between two of its tasks. */
  <T> T onVrrpThread(Supplier<T> task) {
    CompletableFuture<T> result = new CompletableFuture<>();
    driver.requestSnapshot(_ -> result.completeAsync(task, Runnable::run));
    return result.join();
  }

  /** Returns a private part of the driver, given the names of the fields that lead to it. */
  Object part(String... fields) {
    Object part = driver;
    try {
      for (String name : fields) {
        Field field = part.getClass().getDeclaredField(name);
        field.setAccessible(true);
        part = field.get(part);
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
    return part;
  }

  TestRouter apply(Conf... instances) {
    return apply(List.of(), List.of(), instances);
  }

  TestRouter apply(List<VrrpSyncGroup> groups, List<VrrpScript> scripts, Conf... instances) {
    submit(
            driver,
            new DesiredVrrpConfig(
                Arrays.stream(instances).map(Conf::build).toList(), groups, scripts, Duration.ZERO))
        .join();
    return this;
  }

  /** Applies a configuration in keepalived's language. */
  TestRouter apply(String configuration) {
    submit(driver, TestNet.in(namespace, () -> desired(configuration))).join();
    return this;
  }

  /** Applies a configuration whose virtual addresses need the plane. */
  TestRouter applyWithServices(String configuration) {
    DesiredVrrpConfig all = TestNet.in(namespace, () -> desired(configuration));
    Map<String, PlaneDependency> needs =
        all.instances().stream()
            .collect(toMap(VrrpInstance::name, _ -> PlaneDependency.ALL_ADDRESSES));
    submit(
            driver,
            new DesiredVrrpConfig(
                all.instances(),
                all.syncGroups(),
                all.scripts(),
                all.startupDelay(),
                all.global(),
                all.process(),
                all.garpGroups(),
                all.statics(),
                needs,
                all.hasBfdSessions(),
                all.copies()))
        .join();
    return this;
  }

  /** Reads the keys of a configuration, and gives both to a driver. */
  static CompletableFuture<Void> submit(VrrpDriver driver, DesiredVrrpConfig desired) {
    return driver.apply(desired, HmacKeyStore.read(desired.instances()));
  }

  /** All that a configuration wants of VRRP; an error in it fails. */
  static DesiredVrrpConfig desired(String text) {
    LoadResult result = ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost("test"));
    for (Diagnostic diagnostic : result.diagnostics()) {
      if (diagnostic.severity() == Diagnostic.Severity.ERROR) {
        throw new AssertionError(diagnostic.toString());
      }
    }
    Configuration configuration = result.configuration();
    return new DesiredVrrpConfig(
        configuration.vrrpInstances(),
        configuration.syncGroups(),
        configuration.trackers().scripts(),
        configuration.global().vrrp().startupDelay(),
        configuration.global(),
        configuration.process(),
        configuration.garpGroups(),
        configuration.statics());
  }

  VrrpSnapshot.Instance instance(String name) {
    return driver.snapshot().instances().stream()
        .filter(i -> i.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  VrrpSnapshot.Instance instance() {
    return driver.snapshot().instances().getFirst();
  }

  VrrpState state() {
    return instance().state();
  }

  long counter(VrrpCounter counter) {
    return instance().counters().getOrDefault(counter, 0L);
  }

  void await(VrrpState state) {
    TestNet.await(
        namespace + " in " + state, () -> state() == state, () -> state() + " after " + events);
  }

  void awaitEvent(String what, Predicate<VrrpEvent> test) {
    TestNet.await(what, () -> events.stream().anyMatch(test), () -> events);
  }

  boolean has(String address) {
    return TestNet.has(namespace, address);
  }

  @Override
  public void close() {
    driver.close();
  }

  /** A configured instance to be varied. */
  static final class Conf {
    private String name = "VI_1";
    private @Nullable String device = "eth0";
    private int vrid = 51;
    private int version = 3;
    private int priority = 100;
    private Duration interval = Duration.ofMillis(200);
    private final List<String> vips = new ArrayList<>(List.of("10.77.0.100"));
    private final List<String> excluded = new ArrayList<>();
    private final List<InetAddress> repeated = new ArrayList<>();
    private boolean preempt = true;
    private boolean startAsMaster;
    private Authentication authentication = new Authentication.None();
    private final List<UnicastPeer> peers = new ArrayList<>();
    private final List<TrackedInterface> interfaces = new ArrayList<>();
    private final List<TrackedScript> scripts = new ArrayList<>();
    private GarpSettings garp = EmptyConfiguration.get().global().vrrp().announcing().garp();

    static Conf of(int priority) {
      Conf conf = new Conf();
      conf.priority = priority;
      return conf;
    }

    Conf name(String value) {
      name = value;
      return this;
    }

    Conf device(@Nullable String value) {
      device = value;
      return this;
    }

    Conf vrid(int value) {
      vrid = value;
      return this;
    }

    Conf version(int value) {
      version = value;
      interval = value == 2 ? Duration.ofSeconds(1) : interval;
      return this;
    }

    Conf vips(String... values) {
      vips.clear();
      vips.addAll(List.of(values));
      return this;
    }

    Conf excluded(String... values) {
      excluded.addAll(List.of(values));
      return this;
    }

    Conf repeated(String value) {
      repeated.add(InetAddress.ofLiteral(value));
      return this;
    }

    Conf nopreempt() {
      preempt = false;
      return this;
    }

    Conf owner() {
      priority = 255;
      startAsMaster = true;
      return this;
    }

    Conf authentication(Authentication value) {
      authentication = value;
      return this;
    }

    Conf peer(String address) {
      peers.add(new UnicastPeer(InetAddress.ofLiteral(address), 0, 255));
      return this;
    }

    Conf track(TrackedInterface value) {
      interfaces.add(value);
      return this;
    }

    Conf track(TrackedScript value) {
      scripts.add(value);
      return this;
    }

    Conf garp(GarpSettings value) {
      garp = value;
      return this;
    }

    private static VirtualAddress vip(String text) {
      InetAddress address = InetAddress.ofLiteral(text);
      boolean v4 = address instanceof Inet4Address;
      return VirtualAddress.of(address, v4 ? 32 : 128);
    }

    private InetAddress group() {
      boolean ipv6 = !vips.isEmpty() && vips.getFirst().contains(":");
      return InetAddress.ofLiteral(ipv6 ? "ff02::12" : "224.0.0.18");
    }

    VrrpInstance build() {
      return new VrrpInstance(
          name,
          vrid,
          new VrrpInstance.Link(device, null, null, true, false, false, null, null),
          new VrrpInstance.Transport(
              false, group(), null, peers, null, 255, !peers.isEmpty(), false, false),
          new VrrpInstance.Adverts(
              version, authentication, null, true, false, false, false, false, 0),
          new VrrpInstance.Timing(interval, 3, Duration.ZERO, null, false, 0),
          new VrrpInstance.Election(
              startAsMaster, priority, preempt, false, false, false, false, false),
          new VrrpInstance.Held(
              vips.stream().map(Conf::vip).toList(),
              excluded.stream().map(Conf::vip).toList(),
              repeated,
              List.of(),
              List.of(),
              true,
              VrrpInstance.Held.VIP_LEASE_SECONDS,
              garp,
              0),
          new Tracking(interfaces, scripts, List.of(), List.of(), List.of()),
          Notification.none());
    }
  }
}
