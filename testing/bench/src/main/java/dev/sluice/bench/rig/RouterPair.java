package dev.sluice.bench.rig;

import dev.sluice.lab.Director;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import java.util.ArrayList;
import java.util.List;

/**
 * Two routers that run the same program, with VRRP version 3, and a client: {@code a} with priority
 * 150, {@code b} with 100. Instances are spread over as many networks as 250 virtual router IDs
 * each ask for.
 */
public final class RouterPair implements AutoCloseable {
  private static final int PER_NETWORK = 250;
  private static final int A = 1;
  private static final int B = 2;

  public final Host client;
  public final Director a;
  public final Director b;
  public final Lab lab = Lab.open();
  private final List<Lan> lans = new ArrayList<>();
  private final Setup setup;

  /**
   * The configuration of both.
   *
   * @param interval seconds between adverts, as keepalived.conf has them
   * @param unicast to each other instead of multicast
   * @param more blocks of a's file
   */
  public record Setup(
      Director.Program program, String interval, int instances, boolean unicast, String more) {}

  /** Two routers that are not started yet. */
  public RouterPair(Setup setup) {
    this.setup = setup;
    Host hostA = lab.host("a");
    Host hostB = lab.host("b");
    client = lab.host("client");
    for (int i = 0; i * PER_NETWORK < setup.instances(); i++) {
      Lan lan = new Lan(lab, 90 + i);
      lan.join(hostA, "eth" + i, A);
      lan.join(hostB, "eth" + i, B);
      lan.join(client, "eth" + i, 10);
      lans.add(lan);
    }
    a = Director.of(hostA, setup.program(), setup.more() + instances(150, A, B));
    b = Director.of(hostB, setup.program(), instances(100, B, A));
  }

  private String instances(int priority, int self, int peer) {
    var text = new StringBuilder();
    for (int i = 0; i < setup.instances(); i++) {
      Lan lan = lans.get(i / PER_NETWORK);
      String unicast =
          setup.unicast()
              ? "unicast_src_ip %s\n  unicast_peer {\n    %s\n  }"
                  .formatted(lan.address(self), lan.address(peer))
              : "";
      text.append(
          """
          vrrp_instance I%d {
            interface eth%d
            virtual_router_id %d
            version 3
            priority %d
            advert_int %s
            %s
            virtual_ipaddress {
              %s/16
            }
          }
          """
              .formatted(
                  i,
                  i / PER_NETWORK,
                  1 + i % PER_NETWORK,
                  priority,
                  setup.interval(),
                  unicast,
                  vip(i)));
    }
    return text.toString();
  }

  private String vip(int instance) {
    return lans.get(instance / PER_NETWORK).vip(1 + instance % PER_NETWORK);
  }

  /** The first instance's address. */
  public String vip() {
    return vip(0);
  }

  /** The number of virtual addresses that a router's kernel has. */
  public int held(Director router) {
    int count = 0;
    for (int i = 0; i < lans.size(); i++) {
      String virtual = lans.get(i).vip(0).replaceFirst("0$", "");
      count +=
          (int)
              router.host().addresses("eth" + i).stream()
                  .filter(address -> address.startsWith(virtual))
                  .count();
    }
    return count;
  }

  /** Whether a holds every address, and b none. */
  public boolean allOnA() {
    return held(a) == setup.instances() && held(b) == 0;
  }

  /** Whether b holds every address. */
  public boolean allOnB() {
    return held(b) == setup.instances();
  }

  /** Waits until both run, a is master of all, and b has heard so many adverts of it. */
  public void settle(int adverts) {
    lab.await("a holds every address alone", this::allOnA);
    // On a busy machine it may not even have started.
    lab.await("b waits", () -> b.process().log().contains("BACKUP"));
    long now = System.nanoTime();
    lab.await(adverts + " adverts of a", () -> lans.getFirst().adverts(A, now).size() >= adverts);
  }

  /** Lets a look like a dead machine: its ports are blocked, then its processes are gone. */
  public void powerCut() {
    for (int i = 0; i < lans.size(); i++) {
      lans.get(i).segment.isolate(a.host(), "eth" + i);
    }
    a.process().kill();
  }

  /** Undoes {@link #powerCut} on the first network. */
  public void powerOn() {
    lans.getFirst().segment.readmit(a.host());
  }

  @Override
  public void close() {
    lab.close();
  }
}
