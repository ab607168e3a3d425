package dev.sluice.director.readiness;

import static dev.sluice.announce.Condition.Effect.EXHAUSTS;
import static dev.sluice.announce.Condition.Effect.FAILS;
import static dev.sluice.announce.Condition.Effect.HOLDS;
import static dev.sluice.announce.Condition.Effect.WAITS;
import static dev.sluice.announce.Condition.Effect.WEAKENS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.readiness.AddressConditions.Fallback;
import dev.sluice.director.readiness.AddressConditions.Service;
import dev.sluice.director.testing.Blocks;
import dev.sluice.lvs.Plane;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An address is withdrawn only where nobody is served. */
class AddressConditionsTest {
  private static final Service GOOD = new Service(key(80), true, true, true, true, Fallback.NONE);
  private static final Service SORRY =
      new Service(key(81), true, false, true, false, Fallback.NONE);
  private static final Service FEW = new Service(key(85), true, false, true, true, Fallback.NONE);
  private static final Service DEAD = new Service(key(82), true, false, false, true, Fallback.NONE);
  private static final Service LEFT_OUT =
      new Service(key(83), false, true, true, true, Fallback.NONE);
  private static final Service UNCHECKED =
      new Service(key(84), true, true, true, false, Fallback.NONE);

  private final NameLookup names = Blocks.noNames();

  private static VirtualServer.Key key(int port) {
    return new VirtualServer.Key(InetAddress.ofLiteral("198.51.100.10"), port, Protocol.TCP);
  }

  @Test
  void quorum() {
    assertThat(AddressConditions.quorum(List.of(GOOD, DEAD), false, names).effect())
        .isEqualTo(HOLDS);
    assertThat(AddressConditions.quorum(List.of(GOOD, DEAD), true, names).effect())
        .isEqualTo(WEAKENS);
    assertThat(AddressConditions.quorum(List.of(SORRY, FEW), false, names).effect())
        .isEqualTo(WEAKENS);
    assertThat(AddressConditions.quorum(List.of(SORRY, DEAD), false, names).effect())
        .isEqualTo(EXHAUSTS);
    assertThat(AddressConditions.quorum(List.of(DEAD), false, names).effect()).isEqualTo(FAILS);
  }

  @Test
  void serversThatNobodyHasCheckedBeginNoAnnouncement() {
    assertThat(AddressConditions.quorum(List.of(UNCHECKED, DEAD), false, names).effect())
        .isEqualTo(WAITS);
    assertThat(AddressConditions.quorum(List.of(UNCHECKED, GOOD), false, names).effect())
        .isEqualTo(HOLDS);
    assertThat(AddressConditions.quorum(List.of(UNCHECKED, GOOD), true, names).effect())
        .isEqualTo(WAITS);
  }

  @Test
  void table() {
    assertThat(AddressConditions.table(List.of(GOOD), "", names).effect()).isEqualTo(HOLDS);
    assertThat(AddressConditions.table(List.of(GOOD), "no memory", names).effect())
        .isEqualTo(WEAKENS);
    assertThat(AddressConditions.table(List.of(GOOD, LEFT_OUT), "", names).effect())
        .isEqualTo(WEAKENS);
    assertThat(AddressConditions.table(List.of(LEFT_OUT), "", names).effect()).isEqualTo(FAILS);
    assertThat(AddressConditions.table(List.of(), "", names).effect()).isEqualTo(FAILS);
  }

  @Test
  void anInterfaceThatRefusesThePlaneMayBeTheOneOfTheClients() {
    Map.of("xdp-generic was refused: busy", WEAKENS, "not among the requested interfaces", HOLDS)
        .forEach((reason, effect) -> {
          var interfaces =
              List.of(
                  new Plane.Attachment("eth0", 2, "tcx", ""),
                  new Plane.Attachment("eth1", 3, null, reason, effect == WEAKENS));
          var status = new Plane.Status("xdp", "auto", false, interfaces, Map.of());
          assertThat(AddressConditions.plane(status).effect()).isEqualTo(effect);
        });
  }

  @Test
  void noClientComesByOurOwnDevices() {
    var interfaces =
        List.of(
            new Plane.Attachment("sluice-up", 3, "tcx", ""),
            new Plane.Attachment("eth0", 2, null, "another program"));
    var plane =
        AddressConditions.plane(new Plane.Status("xdp", "auto", false, interfaces, Map.of()));
    assertThat(plane.effect()).isEqualTo(FAILS);
    assertThat(plane.text()).contains("eth0: another program");
  }

  @Test
  void whoGetsTheClientsInPlaceOfLivingServersIsNamed() {
    var open = new Service(key(80), true, false, true, false, AddressConditions.Fallback.FAIL_OPEN);
    var sorry =
        new Service(key(81), true, false, true, false, AddressConditions.Fallback.SORRY_SERVER);
    var quorate =
        new Service(key(82), true, true, true, true, AddressConditions.Fallback.FAIL_OPEN);
    assertThat(AddressConditions.quorum(List.of(open), false, names).text())
        .contains("takes new clients; fail_open sends clients to servers that are down");
    assertThat(AddressConditions.quorum(List.of(open), false, names).remedy())
        .contains("sluice why service");
    assertThat(AddressConditions.quorum(List.of(open, sorry), false, names).text())
        .contains(
            "in 198.51.100.10:80/tcp fail_open sends", "in 198.51.100.10:81/tcp the sorry server");
    assertThat(AddressConditions.quorum(List.of(quorate), false, names).text())
        .contains("fail_open");
    assertThat(AddressConditions.quorum(List.of(GOOD), false, names).text())
        .isEqualTo("every service has its quorum");
  }
}
