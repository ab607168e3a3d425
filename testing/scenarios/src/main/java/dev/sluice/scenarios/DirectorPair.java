package dev.sluice.scenarios;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The way to build a pair in tests and benchmarks: two directors and a client, each in its own
 * network namespace, on one segment. The {@code await} methods block the calling thread, and expect
 * a VRRP instance called web that has the layout's VIP.
 */
public class DirectorPair {
  public static final String A = "10.98.0.1";
  public static final String B = "10.98.0.2";
  public static final String FIRST_SERVER = "10.98.0.11";
  public static final String SECOND_SERVER = "10.98.0.12";
  public static final String VIP = "10.98.0.100";
  public static final String SECOND_VIP = "10.98.0.101";

  private static final int PRIORITY_OF_A = 150;
  private static final int PRIORITY_OF_B = 100;

  /** A director's host name, and its address on the segment. */
  public record Member(String name, String address) {}

  /** The addresses of a pair, all in one /24. */
  public record Layout(Member a, Member b, String client, String vip) {
    /** The layout of this class's constants. */
    public static final Layout DEFAULT =
        new Layout(new Member("a", A), new Member("b", B), "10.98.0.9", VIP);

    /** The layout that the README and the manual print. */
    public static final Layout MANUAL =
        new Layout(
            new Member("lb1", "192.0.2.11"),
            new Member("lb2", "192.0.2.12"),
            "192.0.2.9",
            "192.0.2.10");
  }

  public final Lab lab;
  public final VirtualSwitch lan;
  public final LabHost client;

  /** The one with the higher priority. */
  public final LabDirector a;

  public final LabDirector b;

  /**
   * The path for the key file of {@code connection_sync}. A test that needs the key writes the
   * file.
   */
  public final Path key;

  private final Layout layout;
  private final List<String> serverAddresses = new ArrayList<>();

  /** A pair with the default layout. */
  public DirectorPair(Lab lab, LabDirector.Program program) {
    this(lab, program, Layout.DEFAULT);
  }

  /** Both directors run this program. They have empty files, and are not started. */
  public DirectorPair(Lab lab, LabDirector.Program program, Layout layout) {
    this.lab = lab;
    this.layout = layout;
    lan = lab.segment("lan");
    client = join("client", layout.client());
    a = LabDirector.of(join(layout.a().name(), layout.a().address()), program, "");
    b = LabDirector.of(join(layout.b().name(), layout.b().address()), program, "");
    key = lab.folder("key").resolve("sync.key");
  }

  /** The lines by which a director of the default layout sends its adverts only to the other. */
  public static String unicast(int priority) {
    boolean isA = priority == PRIORITY_OF_A;
    return "unicast_src_ip %s\nunicast_peer {\n%s\n}".formatted(isA ? A : B, isA ? B : A);
  }

  private LabHost join(String name, String address) {
    return lan.join(lab.host(name), address + "/24");
  }

  /** Adds a host that accepts the VIP by direct routing. */
  public final LabHost server(String name, String address) {
    serverAddresses.add(address);
    return join(name, address).hideVip(layout.vip());
  }

  /** {@link #a}, then {@link #b}. */
  public final List<LabDirector> both() {
    return List.of(a, b);
  }

  /** Writes both files; {@code file} gives a director's by its priority, 150 or 100. */
  public final void configure(IntFunction<String> file) {
    a.configure(file.apply(PRIORITY_OF_A));
    b.configure(file.apply(PRIORITY_OF_B));
  }

  /** Starts both directors, and waits until {@link #awaitReady the pair is ready}. */
  public DirectorPair start() {
    a.start();
    b.start();
    awaitReady();
    return this;
  }

  /** Waits until a is the only master, b could take over, and each {@link #server} is up. */
  public final void awaitReady() {
    awaitInSync(serverAddresses.toArray(String[]::new));
  }

  /** Waits until a is master, and b does not have the address. */
  public final void awaitOnlyMaster() {
    a.awaitMaster("web", layout.vip());
    lab.await("b to release the address", () -> !b.holds(layout.vip()));
  }

  /** Waits until a is the only master, and both have the other's connections and these servers. */
  public final void awaitInSync(String... checkedServers) {
    awaitOnlyMaster();
    for (LabDirector director : both()) {
      director.awaitInSync();
      director.awaitTable();
      for (String server : checkedServers) {
        director.awaitRealEverywhere(server, "up");
      }
    }
  }
}
