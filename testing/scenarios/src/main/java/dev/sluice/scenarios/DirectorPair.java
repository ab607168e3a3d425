package dev.sluice.scenarios;

import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Segment;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Two directors and a client on one segment, 10.98.0.0/24, for scenarios and benchmarks. The waits
 * expect a VRRP instance called web, with {@link #VIP}.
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
  public final Segment lan;
  public final Host client;

  /** The one with the higher priority. */
  public final Director a;

  public final Director b;

  /** The place for the key of {@code connection_sync}; whoever needs one writes it. */
  public final Path key;

  /** Both directors run this program. They have empty files, and are not started. */
  public DirectorPair(Lab lab, Director.Program program) {
    this.lab = lab;
    lan = lab.segment("lan");
    client = lan.join(lab.host("client"), "10.98.0.9/24");
    a = Director.of(lan.join(lab.host("a"), A + "/24"), program, "");
    b = Director.of(lan.join(lab.host("b"), B + "/24"), program, "");
    key = lab.folder("key").resolve("sync.key");
  }

  /** The lines by which the director with this priority sends its adverts only to the other. */
  public static String unicast(int priority) {
    boolean isA = priority == PRIORITY_OF_A;
    return "unicast_src_ip %s\nunicast_peer {\n%s\n}".formatted(isA ? A : B, isA ? B : A);
  }

  /** Adds a host that accepts {@link #VIP} by direct routing. */
  public final Host server(String name, String address) {
    return lan.join(lab.host(name), address + "/24").hideVip(VIP);
  }

  /** {@link #a}, then {@link #b}. */
  public final List<Director> both() {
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
    for (Director director : both()) {
      director.awaitInStep();
      for (String server : checkedServers) {
        director.awaitRealEverywhere(server, "up");
      }
    }
  }
}
