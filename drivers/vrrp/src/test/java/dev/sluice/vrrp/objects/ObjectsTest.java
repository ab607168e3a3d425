package dev.sluice.vrrp.objects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Wanted kernel objects, their owners, and the changes that follow. */
class ObjectsTest {
  private static final Prefix RANGE = new Prefix(InetAddress.ofLiteral("10.9.0.0"), 16);
  private static final KernelObject VIP = address("10.0.0.1", null, null);
  private static final KernelObject OTHER = address("10.0.0.2", null, null);
  private static final KernelObject ROUTE = route("192.0.2.1");
  private static final KernelObject RULE = rule(100);

  private static KernelObject address(
      String text, @Nullable String label, @Nullable Duration preferred) {
    return new KernelObject.Address(
        "eth0",
        new VirtualAddress(
            InetAddress.ofLiteral(text),
            32,
            VirtualAddress.Peer.none(),
            null,
            label,
            null,
            0,
            VirtualAddress.Flags.defaults(),
            preferred,
            null));
  }

  private static KernelObject route(String gateway) {
    RouteSpec.NextHop hop =
        new RouteSpec.NextHop(InetAddress.ofLiteral(gateway), "eth0", 1, false, null, "");
    return new KernelObject.Route(
        new RouteSpec(
            "unicast",
            new RouteSpec.Identity(4, 254, RANGE, null, 0, null),
            List.of(hop),
            null,
            18,
            0,
            Map.of(),
            "add",
            true,
            null));
  }

  private static KernelObject rule(long preference) {
    return new KernelObject.Rule(
        new RuleSpec(
            4,
            preference,
            new RuleSpec.Selector(
                false,
                RANGE,
                null,
                null,
                null,
                new RuleSpec.Devices(null, null, false),
                new RuleSpec.Ports(null, null, null),
                null,
                null),
            new RuleSpec.Action.Table(7),
            new RuleSpec.Suppression(null, null),
            null,
            18,
            true,
            null));
  }

  private static KernelObjectDiff difference(List<KernelObject> held, List<KernelObject> wanted) {
    Map<KernelObject.Key, KernelObject> have = new HashMap<>();
    Map<KernelObject.Key, KernelObject> want = new HashMap<>();
    held.forEach(o -> have.put(o.key(), o));
    wanted.forEach(o -> want.put(o.key(), o));
    List<KernelObject.Key> keys =
        Stream.concat(held.stream(), wanted.stream()).map(KernelObject::key).distinct().toList();
    return KernelObjectDiff.of(keys, want::get, have::get);
  }

  @Test
  void addressesComeFirstAndGoLast() {
    assertThat(difference(List.of(), List.of(RULE, ROUTE, VIP, OTHER)))
        .isEqualTo(new KernelObjectDiff(List.of(), List.of(VIP, OTHER, ROUTE, RULE)));
    assertThat(difference(List.of(VIP, OTHER, ROUTE, RULE), List.of()))
        .isEqualTo(new KernelObjectDiff(List.of(RULE, ROUTE, VIP, OTHER), List.of()));
  }

  @Test
  void whatStaysIsNotTouched() {
    assertThat(difference(List.of(VIP, ROUTE, RULE), List.of(VIP, ROUTE, RULE)).isEmpty()).isTrue();
  }

  @Test
  void whatTheKernelCannotChangeGoesAndComes() {
    KernelObject labelled = address("10.0.0.1", "eth0:v", null);
    assertThat(difference(List.of(VIP), List.of(labelled)))
        .isEqualTo(new KernelObjectDiff(List.of(VIP), List.of(labelled)));
    KernelObject elsewhere = route("192.0.2.2");
    assertThat(elsewhere.key()).isEqualTo(ROUTE.key());
    assertThat(difference(List.of(ROUTE), List.of(elsewhere)))
        .isEqualTo(new KernelObjectDiff(List.of(ROUTE), List.of(elsewhere)));
  }

  @Test
  void anotherPreferredLifetimeComesOverWhatIsThere() {
    KernelObject later = address("10.0.0.1", null, Duration.ofSeconds(5));
    assertThat(difference(List.of(VIP), List.of(later)))
        .isEqualTo(new KernelObjectDiff(List.of(), List.of(later)));
  }

  @Test
  void anObjectOfTwoOwnersGoesWithTheLast() {
    KernelObjectOwners claims = new KernelObjectOwners();
    assertThat(claims.set("A", List.of(VIP, ROUTE))).containsExactly(VIP.key(), ROUTE.key());
    assertThat(claims.set("B", List.of(VIP))).isEmpty();
    assertThat(claims.owner(VIP.key())).isEqualTo("A");
    assertThat(claims.set("A", List.of())).containsExactly(ROUTE.key());
    assertThat(claims.wanted(VIP.key())).isEqualTo(VIP);
    assertThat(claims.owner(VIP.key())).isEqualTo("B");
    assertThat(claims.set("B", List.of())).containsExactly(VIP.key());
    assertThat(claims.wanted(VIP.key())).isNull();
    assertThat(claims.keys()).isEmpty();
  }

  @Test
  void aReloadAppliesOnlyDifferences() {
    KernelObjectOwners claims = new KernelObjectOwners();
    Set<KernelObject.Key> _ = claims.set("A", List.of(VIP, ROUTE));
    assertThat(claims.set("A", List.of(VIP, OTHER, route("192.0.2.2"))))
        .containsExactly(OTHER.key(), ROUTE.key());
  }

  /** The kernel's route to an IPv6 subnet is the machine's, too: ours is another one. */
  @Test
  void anIpv6SubnetHasARouteOfOurs() {
    KernelObject.Address vip =
        new KernelObject.Address(
            "eth0", VirtualAddress.of(InetAddress.ofLiteral("2001:db8:0:7::10"), 62));
    KernelObject route = SubnetRoute.of(vip).orElseThrow();
    assertThat(route.description()).isEqualTo("route 2001:db8:0:4::/62 dev eth0");
    assertThat(SubnetRoute.isConfiguredRouteOrRule(route.key())).isFalse();
    assertThat(SubnetRoute.isConfiguredRouteOrRule(ROUTE.key())).isTrue();
    VirtualAddress host = VirtualAddress.of(InetAddress.ofLiteral("2001:db8::10"), 128);
    assertThat(SubnetRoute.of(new KernelObject.Address("eth0", host))).isEmpty();
    assertThat(SubnetRoute.of((KernelObject.Address) VIP)).isEmpty();
  }

  @Test
  void lifetimes() {
    VirtualAddress v4 = ((KernelObject.Address) VIP).config();
    VirtualAddress host = VirtualAddress.of(InetAddress.ofLiteral("fd00::1"), 128);
    assertThat(AddressLifetime.of(v4, 0))
        .isEqualTo(new AddressLifetime(AddressLifetime.FOREVER, AddressLifetime.FOREVER));
    assertThat(AddressLifetime.of(v4, 10)).isEqualTo(new AddressLifetime(10, 10));
    assertThat(AddressLifetime.of(v4.withoutLease(), 10)).isEqualTo(AddressLifetime.of(v4, 0));
    assertThat(AddressLifetime.of(host, 0))
        .isEqualTo(new AddressLifetime(0, AddressLifetime.FOREVER));
    assertThat(AddressLifetime.of(host, 10)).isEqualTo(new AddressLifetime(0, 10));
  }

  @Test
  void aBucketLetsAFewThroughAndThenOnePerPeriod() {
    TokenBucket bucket = new TokenBucket(3, 1000, 0);
    assertThat(bucket.take(0)).isZero();
    assertThat(bucket.take(0)).isZero();
    assertThat(bucket.take(0)).isZero();
    assertThat(bucket.take(0)).isEqualTo(1000);
    assertThat(bucket.take(400)).isBetween(1000L, 1001L);
    assertThat(bucket.take(1001)).isEqualTo(1001);
    assertThat(bucket.take(1001)).isBetween(1900L, 2001L);
    assertThat(bucket.take(100_000)).isEqualTo(100_000);
  }

  @Test
  void textRepresentations() {
    assertThat(VIP.description()).isEqualTo("address 10.0.0.1/32 on eth0");
    assertThat(ROUTE.description()).isEqualTo("route 10.9.0.0/16 via 192.0.2.1 dev eth0");
    assertThat(RULE.description()).isEqualTo("rule 100: from 10.9.0.0/16 lookup 7");
  }
}
