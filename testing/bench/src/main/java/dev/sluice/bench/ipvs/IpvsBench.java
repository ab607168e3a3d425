package dev.sluice.bench.ipvs;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
import dev.sluice.bench.rig.Table;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lab.Command;
import dev.sluice.lab.Host;
import dev.sluice.lab.JavaProgram;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.KernelVersion;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.ipvs.IpvsPlaneFactory;
import dev.sluice.scenarios.GuestKernel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A table of 10,000 services with 10 servers each in the kernel's IPVS: applied, changed in one
 * place and listed, by the plane and by the machine's ipvsadm. Where this kernel has no IPVS, it is
 * measured in a {@link GuestKernel}. Root.
 */
public final class IpvsBench {
  private static final int SERVERS = 10;
  private static final int REPEATS = 3;
  private static final Duration LIMIT = Duration.ofHours(1);
  private static final int GUEST_MEGABYTES = 3072;

  private static final String APPLIED = "applied to an empty table";
  private static final String CHANGED = "one server's weight changed";
  private static final String LISTED = "all listed, with counters";
  private static final String ADOPTED = "taken over by a new plane, and compared";
  private static final String TICK = "the housekeeping of a second";

  private final int services;
  private final Figures plane = new Figures();
  private final Figures ipvsadm = new Figures();

  private IpvsBench(int services) {
    this.services = services;
  }

  /** Prints the figures. */
  public static void run(Run run) {
    if (Command.find("ipvsadm").isEmpty()) {
      run.text("This needs ipvsadm: apt-get install ipvsadm");
    } else if (IpvsPlaneFactory.lacking().isEmpty()) {
      measure(run);
    } else {
      GuestKernel.lacking().ifPresentOrElse(why -> run.text("%s", why), () -> inGuest(run));
    }
  }

  private static void inGuest(Run run) {
    List<String> java =
        JavaProgram.command(
            IpvsBench.class,
            List.of("-Xmx1g", "-XX:+UseSerialGC", "-XX:-UsePerfData"),
            List.of(run.root().toString(), Boolean.toString(run.quick())));
    try (Lab lab = Lab.open();
        GuestKernel guest = GuestKernel.start(lab.folder("guest"), run.root(), GUEST_MEGABYTES)) {
      run.text("In user-mode-linux, where a system call takes many times as long.");
      run.out().print(guest.run(java, LIMIT).orThrow());
    }
  }

  /** Inside the guest: {@code IpvsBench CHECKOUT QUICK}. */
  public static void main(String[] arguments) {
    measure(new Run(Path.of(arguments[0]), Boolean.parseBoolean(arguments[1]), System.out));
  }

  private static void measure(Run run) {
    var bench = new IpvsBench(run.number(10_000, 500));
    for (int round = 0; round < run.number(3, 1); round++) {
      // A namespace for each: the kernel searches all removed servers for each one that is added.
      try (Lab lab = Lab.open()) {
        bench.byPlane(lab.host("plane"));
      }
      try (Lab lab = Lab.open()) {
        bench.byIpvsadm(lab.host("ipvsadm"));
      }
    }
    run.text(
        "Linux %s, %,d services of %d servers.", KernelVersion.current(), bench.services, SERVERS);
    try (Table table = run.table("ms", "the plane", "ipvsadm", "its command")) {
      table.row(APPLIED, bench.plane.spread(APPLIED), bench.ipvsadm.spread(APPLIED), "`-R`");
      table.row(CHANGED, bench.plane.spread(CHANGED), bench.ipvsadm.spread(CHANGED), "`-e`");
      table.row(LISTED, bench.plane.spread(LISTED), bench.ipvsadm.spread(LISTED), "`-Ln`");
      table.row(ADOPTED, bench.plane.spread(ADOPTED), "", "");
      table.row(TICK, bench.plane.spread(TICK), "", "");
    }
  }

  private void byPlane(Host host) {
    try {
      var _ =
          NetworkNamespace.in(
              host.namespaceFile(),
              () -> {
                byPlane(new IpvsPlaneFactory(host.lab().folder("run")));
                return true;
              });
    } catch (Exception e) {
      throw new IllegalStateException("cannot measure the plane: " + e.getMessage(), e);
    }
  }

  private void byPlane(IpvsPlaneFactory factory) {
    ServiceTable whole = table();
    try (Plane first = factory.open(PlaneSpec.NONE, Runnable::run)) {
      plane.add(APPLIED, Run.millis(() -> expect(first.apply(whole).servicesAdded(), services)));
      for (int i = 0; i < REPEATS; i++) {
        for (ServiceTable next : List.of(withWeight(whole, 2), whole)) {
          plane.add(CHANGED, Run.millis(() -> expect(first.apply(next).servicesChanged(), 1)));
        }
        plane.add(LISTED, Run.millis(() -> expect(first.counters().size(), services)));
        plane.add(TICK, Run.millis(first::tick));
      }
    }
    long begun = System.nanoTime();
    try (Plane second = factory.open(PlaneSpec.NONE, Runnable::run)) {
      Plane.ApplyResult result = second.apply(whole);
      plane.add(ADOPTED, Run.millisSince(begun));
      expect(result.servicesAdded() + result.servicesChanged(), 0);
    }
  }

  private void byIpvsadm(Host host) {
    var rules = new StringBuilder();
    ServiceTable whole = table();
    for (ServiceTable.Service s : whole.services()) {
      rules.append("-A -t %s -s wrr\n".formatted(endpoint(s)));
      s.reals()
          .forEach(r -> rules.append("-a -t %s -r %s -g -w 1\n".formatted(endpoint(s), r.key())));
    }
    ipvsadm.add(APPLIED, Run.millis(() -> ipvsadm(host, rules.toString(), "-R")));
    ServiceTable.Service first = whole.services().getFirst();
    String server = first.reals().getFirst().key().toString();
    for (int i = 0; i < REPEATS; i++) {
      for (String weight : List.of("2", "1")) {
        String[] edit = {"-e", "-t", endpoint(first), "-r", server, "-g", "-w", weight};
        ipvsadm.add(CHANGED, Run.millis(() -> ipvsadm(host, "", edit)));
      }
      long begun = System.nanoTime();
      String list = ipvsadm(host, "", "-Ln");
      ipvsadm.add(LISTED, Run.millisSince(begun));
      expect((int) list.lines().count(), 3 + services * (1 + SERVERS));
    }
  }

  private static String ipvsadm(Host host, String input, String... words) {
    Stream<String> start = Stream.of("ip", "netns", "exec", host.namespace(), "ipvsadm");
    return Command.run(Stream.concat(start, Stream.of(words)).toList(), input, LIMIT).orThrow();
  }

  private static String endpoint(ServiceTable.Service s) {
    return Addresses.endpoint(s.key().address(), s.key().port());
  }

  private static void expect(int found, int expected) {
    if (found != expected) {
      throw new LabException(
          "the measurement is void: %d instead of %d".formatted(found, expected));
    }
  }

  private ServiceTable table() {
    List<ServiceTable.Service> all = new ArrayList<>();
    for (int i = 0; i < services; i++) {
      all.add(service(i, 1));
    }
    return new ServiceTable(all);
  }

  /** As in a daemon, the other services stay the objects that they were. */
  private static ServiceTable withWeight(ServiceTable table, int weight) {
    List<ServiceTable.Service> all = new ArrayList<>(table.services());
    all.set(0, service(0, weight));
    return new ServiceTable(all);
  }

  /** At 10.1.0.0 and following, with servers from 10.64.0.0 on; the first has this weight. */
  private static ServiceTable.Service service(int number, int weight) {
    List<Real> reals = new ArrayList<>();
    for (int i = 0; i < SERVERS; i++) {
      var key = new RealKey(Addresses.ofBits(0x0a40_0000 + number * SERVERS + i), 80);
      reals.add(new Real(key, i == 0 ? weight : 1, ForwardingMethod.DR));
    }
    var key = new VirtualServer.Key(Addresses.ofBits(0x0a01_0000 + number), 80, Protocol.TCP);
    return new ServiceTable.Service(key, "wrr", reals);
  }
}
