package dev.sluice.diagnose.splitbrain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.symptom.DroppedAdvert;
import dev.sluice.director.event.SymptomExplanation;
import dev.sluice.linux.Errno;
import dev.sluice.lvs.symptom.Symptom;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SplitBrainCauseTest {
  private static final InetAddress VIP = ip("192.0.2.10");
  private static final InetAddress OWN = ip("192.0.2.1");
  private static final InetAddress PEER = ip("192.0.2.2");

  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  static VrrpSnapshot.Instance instance(VrrpState state, boolean unicast, long heard) {
    return instance(
        state, new VrrpSnapshot.Adverts(unicast, 0, heard, VrrpSnapshot.Copies.NONE, Map.of()));
  }

  private static VrrpSnapshot.Instance instance(VrrpState state, VrrpSnapshot.Adverts adverts) {
    return new VrrpSnapshot.Instance(
        "web",
        state,
        51,
        2,
        "eth0",
        OWN,
        100,
        100,
        "",
        List.of(new VrrpSnapshot.Address(VIP, 24, "eth0", true, "")),
        List.of(),
        null,
        0,
        Duration.ofSeconds(1),
        Duration.ofSeconds(1),
        true,
        null,
        Instant.EPOCH,
        null,
        Map.of(),
        List.of(),
        List.of(),
        VrrpSnapshot.Election.none(),
        new VrrpSnapshot.Lease(10, adverts.received() > 0),
        adverts);
  }

  private static CapturedAdvert arrival(
      String device, @Nullable InetAddress destination, int id, InetAddress address) {
    return new CapturedAdvert(device, PEER, destination, id, Set.of(address));
  }

  /** The cause for a multicast instance that received this number of adverts meanwhile. */
  private static @Nullable SplitBrainCause seen(long heard, CapturedAdvert... arrived) {
    return SplitBrainCause.of(
        instance(VrrpState.MASTER, false, 0),
        instance(VrrpState.MASTER, false, heard),
        List.of(arrived));
  }

  @Test
  void theAdvertsPathExplainsWhyItIsNotReceived() {
    assertThat(seen(0, arrival("eth0", null, 51, VIP)))
        .isInstanceOf(SplitBrainCause.DroppedByKernel.class);
    assertThat(seen(0, arrival("eth0", OWN, 51, VIP)))
        .isInstanceOf(SplitBrainCause.OtherKind.class);
    assertThat(seen(0, arrival("eth0", null, 52, VIP))).isInstanceOf(SplitBrainCause.OtherId.class);
    assertThat(seen(0, arrival("eth1", null, 51, VIP)))
        .isInstanceOf(SplitBrainCause.OtherInterface.class);
    assertThat(
            SplitBrainCause.of(
                instance(VrrpState.MASTER, true, 0),
                instance(VrrpState.MASTER, true, 0),
                List.of(arrival("eth0", null, 51, VIP))))
        .isInstanceOf(SplitBrainCause.OtherKind.class);
  }

  @Test
  void advertsThatDoNotLeaveCauseNoSecondMasterWhileThePeerGetsCopies() {
    assertThat(refused(List.of(), List.of(PEER))).isInstanceOf(SplitBrainCause.NotSent.class);
    assertThat(refused(List.of(PEER), List.of())).isNull();
  }

  private static @Nullable SplitBrainCause refused(
      List<InetAddress> answering, List<InetAddress> silent) {
    var copies = new VrrpSnapshot.Copies(null, 8849, answering, silent, List.of());
    var master =
        instance(
            VrrpState.MASTER, new VrrpSnapshot.Adverts(true, Errno.EPERM, 0, copies, Map.of()));
    return SplitBrainCause.of(master, master, List.of());
  }

  @Test
  void othersAreNoneOfOurBusiness() {
    assertThat(seen(0)).isNull();
    assertThat(seen(0, arrival("eth1", null, 51, ip("198.51.100.1")))).as("another net").isNull();
    assertThat(seen(1, arrival("eth0", null, 51, VIP), arrival("br0", null, 51, VIP)))
        .as("it is heard")
        .isNull();
    assertThat(
            SplitBrainCause.of(
                instance(VrrpState.MASTER, false, 0),
                instance(VrrpState.BACKUP, false, 0),
                List.of(arrival("eth0", null, 51, VIP))))
        .as("a takeover")
        .isNull();
  }

  @Test
  void aKilledMasterIsNoSecondMasterUntilItsAddressShouldHaveExpired() {
    var claim = new Symptom.AddressTaken(VIP, 24, "eth0", "02:00:00:00:00:07", PEER, false);
    VrrpSnapshot.Instance successor = instance(VrrpState.MASTER, false, 5);
    assertThat(SplitBrainCause.ofClaim(successor, claim, Instant.ofEpochSecond(11))).isNull();
    assertThat(SplitBrainCause.ofClaim(successor, claim, Instant.ofEpochSecond(13)))
        .isInstanceOf(SplitBrainCause.Silent.class);
    assertThat(
            SplitBrainCause.ofClaim(
                instance(VrrpState.MASTER, false, 0), claim, Instant.ofEpochSecond(1)))
        .as("no other master was ever heard, so none was killed")
        .isInstanceOf(SplitBrainCause.Silent.class);
  }

  @Test
  void aCloneIsAdvisedToChangeItsAddressAndNotToAllowVrrp() {
    var claim = new Symptom.AddressTaken(VIP, 24, "eth0", "02:00:00:00:00:07", null, false);
    VrrpSnapshot.Instance master = instance(VrrpState.MASTER, true, 5);
    SplitBrainCause cause =
        Objects.requireNonNull(SplitBrainCause.ofClaim(master, claim.byClone(OWN), Instant.EPOCH));
    SymptomExplanation e = SplitBrainText.of(master, false, VIP, cause);
    assertThat(e.fact()).contains("02:00:00:00:00:07", "own address 192.0.2.1");
    assertThat(e.remedy()).contains("its own IP address").doesNotContain("VRRP");
  }

  @Test
  void aMacFilterIsAPossibleCauseOnlyWithAVirtualMac() {
    VrrpSnapshot.Instance master = instance(VrrpState.MASTER, false, 0);
    assertThat(
            SplitBrainText.of(master, true, VIP, new SplitBrainCause.IgnoresOurAdverts(PEER))
                .likely())
        .contains("MAC address filter");
    assertThat(
            SplitBrainText.of(master, false, VIP, new SplitBrainCause.IgnoresOurAdverts(PEER))
                .likely())
        .doesNotContain("MAC");
  }

  /** A rule is printed only where there is a chain. */
  @Test
  void everyCauseHasAProofAndARemedy() {
    var chain = new DroppingChain("table inet own, chain in", true, "nft list", "nft insert rule");
    CapturedAdvert advert = arrival("eth1", null, 52, VIP);
    var claim = new Symptom.AddressTaken(VIP, 24, "eth0", "02:00:00:00:00:07", null, false);
    List<SplitBrainCause> causes =
        List.of(
            new SplitBrainCause.NotSent(Errno.EPERM, List.of(chain)),
            new SplitBrainCause.NotSent(Errno.EPERM, List.of()),
            new SplitBrainCause.NotSent(Errno.ENETUNREACH, List.of()),
            new SplitBrainCause.Dropped(
                new DroppedAdvert("web", PEER, VrrpCounter.AUTH_FAILURE, "the password differs")),
            new SplitBrainCause.OtherId(advert),
            new SplitBrainCause.OtherKind(advert),
            new SplitBrainCause.OtherInterface(advert),
            new SplitBrainCause.DroppedByKernel(advert, List.of(chain), false),
            new SplitBrainCause.DroppedByKernel(advert, List.of(), true),
            new SplitBrainCause.DroppedByKernel(advert, List.of(), false),
            new SplitBrainCause.IgnoresOurAdverts(PEER),
            new SplitBrainCause.SameAddress(claim, OWN),
            new SplitBrainCause.Silent(claim));
    for (boolean unicast : new boolean[] {true, false}) {
      for (SplitBrainCause cause : causes) {
        SymptomExplanation e =
            SplitBrainText.of(instance(VrrpState.MASTER, unicast, 0), false, VIP, cause);
        assertThat(List.of(e.fact(), e.likely(), e.proof(), e.remedy()))
            .as("%s", cause)
            .allSatisfy(text -> assertThat(text).isNotBlank().doesNotContain("null"));
        assertThat(e.remedy().contains("nft insert")).isEqualTo(cause.toString().contains("own"));
      }
    }
  }
}
