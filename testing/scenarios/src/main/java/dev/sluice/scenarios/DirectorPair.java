package dev.sluice.scenarios;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;

/**
 * A lab fixture for tests and benchmarks: two directors and a client, each in its own network
 * namespace, on the segment 10.98.0.0/24. The {@code await} methods block the calling thread, and
 * expect a VRRP instance called web that has {@link #VIP}.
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

  /** Both directors run this program. They have empty files, and are not started. */
  public DirectorPair(Lab lab, LabDirector.Program program) {
    this.lab = lab;
    lan = lab.segment("lan");
    client = lan.join(lab.host("client"), "10.98.0.9/24");
    a = LabDirector.of(lan.join(lab.host("a"), A + "/24"), program, "");
    b = LabDirector.of(lan.join(lab.host("b"), B + "/24"), program, "");
    key = lab.folder("key").resolve("sync.key");
  }

  /** The lines by which the director with this priority sends its adverts only to the other. */
  public static String unicast(int priority) {
    boolean isA = priority == PRIORITY_OF_A;
    return "unicast_src_ip %s\nunicast_peer {\n%s\n}".formatted(isA ? A : B, isA ? B : A);
  }

  /** Adds a host that accepts {@link #VIP} by direct routing. */
  public final LabHost server(String name, String address) {
    return lan.join(lab.host(name), address + "/24").hideVip(VIP);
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

  /** Waits until a is master, and b does not have the address. */
  public final void awaitOnlyMaster() {
    a.awaitMaster("web", VIP);
    lab.await("b to release the address", () -> !b.holds(VIP));
  }

  /** Waits until a is the only master, and both have the other's connections and these servers. */
  public final void awaitInSync(String... checkedServers) {
    awaitOnlyMaster();
    for (LabDirector director : both()) {
      director.awaitInSync();
      for (String server : checkedServers) {
        director.awaitRealEverywhere(server, "up");
      }
    }
  }
}
