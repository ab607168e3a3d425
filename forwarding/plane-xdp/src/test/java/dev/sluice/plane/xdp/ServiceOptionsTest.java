package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.AccessListTrie;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Options of a service that IPVS does not have: allowed clients, timeouts, the fate of lost
 * connections.
 */
@Tag("xdp")
class ServiceOptionsTest {
  private static final Features PLAIN = Features.NONE;

  private static ServiceTable table(Features features, List<Real> reals) {
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                Rig.WEB, Scheduling.of("rr"), Persistence.NONE, features, reals)));
  }

  private static Features access(Access access) {
    return new Features(
        false,
        null,
        Timeouts.PLANE_DEFAULTS,
        LostServer.PLANE,
        access,
        0,
        SynProxy.OFF,
        Activation.ALWAYS);
  }

  private static Prefix net(String address, int bits) {
    return new Prefix(Rig.ip(address), bits);
  }

  private static boolean welcome(Rig rig, String client, int port) {
    Outcome out = rig.send(Hook.XDP, Frame.tcp().from(client, port).flags(Frame.SYN));
    assertThat(out.forwarded(Hook.XDP) || out.dropped(Hook.XDP)).isTrue();
    return out.forwarded(Hook.XDP);
  }

  @Test
  void theLongestPrefixOfAllowAndDenyDecides() {
    try (Rig rig = Rig.open()) {
      rig.apply(
          table(
              access(
                  new Access(
                      List.of(net("198.51.100.0", 24), net("203.0.113.9", 32)),
                      List.of(net("198.51.100.64", 26), net("203.0.113.0", 24)))),
              Rig.reals(1, 1)));
      assertThat(welcome(rig, "198.51.100.1", 1)).isTrue();
      assertThat(welcome(rig, "198.51.100.70", 1)).isFalse();
      assertThat(welcome(rig, "203.0.113.9", 1)).isTrue();
      assertThat(welcome(rig, "203.0.113.8", 1)).isFalse();
      assertThat(welcome(rig, "192.0.2.99", 1)).as("on no list, and there is an allow").isFalse();
      assertThat(rig.verdict(Verdict.DENIED)).isEqualTo(3);

      rig.apply(
          table(access(new Access(List.of(), List.of(net("198.51.100.1", 32)))), Rig.reals(1, 1)));
      assertThat(welcome(rig, "198.51.100.1", 2)).isFalse();
      assertThat(welcome(rig, "192.0.2.99", 2)).as("only deny").isTrue();
      Outcome open = rig.send(Hook.XDP, Frame.tcp().from("198.51.100.1", 1).flags(Frame.ACK));
      assertThat(open.forwarded(Hook.XDP)).as("what is open stays").isTrue();

      rig.apply(table(PLAIN, Rig.reals(1, 1)));
      assertThat(welcome(rig, "198.51.100.1", 3)).isTrue();
    }
  }

  @Test
  void anInactiveServiceIsIgnored() {
    ServiceTable on = table(PLAIN, Rig.reals(1, 1));
    ServiceTable off = table(PLAIN.withActivation(Activation.NEVER), Rig.reals(1, 1));
    try (Rig rig = Rig.open()) {
      rig.apply(off);
      assertThat(passes(rig, 1)).as("never in force").isTrue();
      rig.apply(on);
      assertThat(passes(rig, 2)).isFalse();
      rig.apply(off);
      assertThat(passes(rig, 3)).as("no longer").isTrue();
      rig.apply(on);
      rig.apply(ServiceTable.empty());
      rig.apply(off);
      assertThat(passes(rig, 4)).as("removed and made again").isTrue();
    }
  }

  private static boolean passes(Rig rig, int port) {
    return rig.send(Hook.XDP, Frame.tcp().from("198.51.100.1", port).flags(Frame.SYN))
        .passed(Hook.XDP);
  }

  @Test
  void aServicesTimeoutsAreItsOwn() {
    var own =
        new Features(
            false,
            null,
            new Timeouts(60, 10, 0),
            LostServer.PLANE,
            Access.EVERYBODY,
            0,
            SynProxy.OFF,
            Activation.ALWAYS);
    try (Rig rig = Rig.open()) {
      rig.apply(table(own, Rig.reals(1, 1)));
      var _ = rig.send(Hook.XDP, Frame.tcp().flags(Frame.SYN));
      assertThat(rig.send(Hook.XDP, Frame.tcp().flags(Frame.ACK)).forwarded(Hook.XDP)).isTrue();
      assertThat(rig.plane.connections(1).getFirst().expiresInSeconds()).isEqualTo(60);
      rig.plane.setClock(1059);
      assertThat(rig.send(Hook.XDP, Frame.tcp().flags(Frame.ACK)).forwarded(Hook.XDP)).isTrue();
      rig.plane.setClock(1059 + 62);
      Outcome late = rig.send(Hook.XDP, Frame.tcp().flags(Frame.ACK));
      assertThat(late.forwarded(Hook.XDP)).as("an expired entry is no entry").isFalse();
      assertThat(rig.plane.connections(1)).isEmpty();
    }
  }

  /**
   * After a server's removal: the outcome for an ACK of an open connection, by the service's
   * policy.
   */
  @ParameterizedTest
  @CsvSource({
    "PLANE,      false, DROP",
    "PLANE,      true,  PASS",
    "DROP,       true,  DROP",
    "RESET,      false, PASS",
    "RESCHEDULE, false, FORWARD"
  })
  void lostConnections(LostServer lost, boolean expireNodest, Verdict.Action expected) {
    var own =
        new Features(
            false,
            null,
            Timeouts.PLANE_DEFAULTS,
            lost,
            Access.EVERYBODY,
            0,
            SynProxy.OFF,
            Activation.ALWAYS);
    try (Rig rig = Rig.open()) {
      IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
      assertThat(knobs.set("expire_nodest_conn", expireNodest ? 1 : 0)).isTrue();
      rig.plane.setSysctls(knobs.build());
      rig.apply(table(own, List.of(Rig.real(11, 1))));
      var _ = rig.send(Hook.XDP, Frame.tcp().flags(Frame.SYN));
      assertThat(rig.send(Hook.XDP, Frame.tcp().flags(Frame.ACK)).server()).isEqualTo(11);
      rig.apply(table(own, List.of(Rig.real(12, 1))));
      Outcome out = rig.send(Hook.XDP, Frame.tcp().flags(Frame.ACK));
      Verdict.Action seen =
          out.forwarded(Hook.XDP)
              ? Verdict.Action.FORWARD
              : out.passed(Hook.XDP) ? Verdict.Action.PASS : Verdict.Action.DROP;
      assertThat(seen).isEqualTo(expected);
      if (expected == Verdict.Action.FORWARD) {
        assertThat(out.server()).isEqualTo(12);
      }
      Outcome again = rig.send(Hook.XDP, Frame.tcp().flags(Frame.SYN));
      if (expected != Verdict.Action.DROP) {
        assertThat(again.server()).as("the client may connect again").isEqualTo(12);
      }
    }
  }

  /** lvs_settings sloppy_tcp: a takeover's packets begin an entry, at the server hashing says. */
  @ParameterizedTest
  @CsvSource({"sh", "mh", "maglev"})
  void aNewMasterAdoptsConnectionsWhereTheChoiceIsAFunction(String scheduler) {
    try (Rig old = Rig.open();
        Rig fresh = Rig.open()) {
      IpvsSysctls.Builder knobs = IpvsSysctls.SLUICE.toBuilder();
      assertThat(knobs.set("sloppy_tcp", 1)).isTrue();
      fresh.plane.setSysctls(knobs.build());
      List<Real> reals = Rig.reals(1, 1, 1);
      old.apply(Rig.table(Rig.WEB, scheduler, reals));
      fresh.apply(Rig.table(Rig.WEB, scheduler, reals));
      for (int client = 1; client <= 200; client++) {
        Frame syn = Frame.tcp().from("198.51.100." + client, 40_000).flags(Frame.SYN);
        int server = old.send(Hook.XDP, syn).server();
        Frame ack = Frame.tcp().from("198.51.100." + client, 40_000).flags(Frame.ACK);
        assertThat(fresh.send(Hook.XDP, ack).server()).isEqualTo(server);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aServiceTakesSoManyNewConnectionsASecondAndKeepsWhatIsOpen(Hook hook) {
    Features guarded =
        new Features(
            false,
            null,
            Timeouts.PLANE_DEFAULTS,
            LostServer.PLANE,
            Access.EVERYBODY,
            10,
            SynProxy.OFF,
            Activation.ALWAYS);
    try (Rig rig = Rig.open()) {
      rig.apply(table(guarded, Rig.reals(1, 1)));
      for (int second = 0; second < 3; second++) {
        rig.plane.setClock(2000 + second);
        int taken = 0;
        for (int client = 0; client < 50; client++) {
          Frame syn = Frame.tcp().from("198.51.100.1", 1000 + 100 * second + client);
          taken += rig.send(hook, syn).forwarded(hook) ? 1 : 0;
        }
        assertThat(taken).isEqualTo(10);
        Frame open = Frame.tcp().from("198.51.100.1", 1000).flags(Frame.ACK);
        assertThat(rig.send(hook, open).forwarded(hook)).isTrue();
      }
      assertThat(rig.verdict(Verdict.GUARDED)).isEqualTo(120);
    }
  }

  @Test
  void listsThatDoNotFitFailClosed() {
    Prefix kept = net("192.0.2.99", 32);
    var wide = new Access(List.of(kept, net("198.51.100.0", 24)), List.of());
    var narrow = new Access(List.of(kept, net("198.51.100.1", 32)), List.of());
    var longer =
        new Access(List.of(kept, net("198.51.100.2", 32), net("198.51.100.3", 32)), List.of());
    try (Rig rig = Rig.open()) {
      Predicate<Access> fits =
          lists -> rig.plane.apply(table(access(lists), Rig.reals(1, 1))).leftOut().isEmpty();
      rig.apply(table(access(wide), Rig.reals(1, 1)));
      var others = new AccessListTrie(rig.plane.maps().map("access"), false);
      var filling =
          new Access(
              IntStream.range(2, 65_536)
                  .mapToObj(i -> net("10.0." + (i >> 8) + "." + (i & 255), 32))
                  .toList(),
              List.of());
      others.replaceList(999, Access.EVERYBODY, filling);

      assertThat(fits.test(narrow)).as("in the place of the old list").isTrue();
      assertThat(welcome(rig, "198.51.100.1", 1)).isTrue();
      assertThat(welcome(rig, "198.51.100.9", 1)).isFalse();
      assertThat(fits.test(longer)).isFalse();
      assertThat(welcome(rig, "198.51.100.1", 2)).isFalse();
      assertThat(welcome(rig, "192.0.2.99", 2)).as("on both lists").isTrue();

      for (Access first : List.of(longer, new Access(List.of(), longer.allow()))) {
        assertThat(fits.test(Access.EVERYBODY)).isTrue();
        assertThat(welcome(rig, "198.51.100.9", 10 + first.deny().size())).isTrue();
        assertThat(fits.test(first)).isFalse();
        assertThat(welcome(rig, "198.51.100.9", 3)).isFalse();
      }
      others.replaceList(999, filling, Access.EVERYBODY);
      assertThat(fits.test(longer)).isTrue();
      assertThat(welcome(rig, "198.51.100.3", 4)).isTrue();
    }
  }
}
