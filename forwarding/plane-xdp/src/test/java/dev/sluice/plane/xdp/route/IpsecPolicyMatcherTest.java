package dev.sluice.plane.xdp.route;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.netlink.XfrmPolicy;
import dev.sluice.linux.netlink.XfrmPolicy.Net;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Packets that IPsec policies may encrypt, when only a part of their headers is known. */
class IpsecPolicyMatcherTest {
  private static final int TCP = 6;
  private static final int UDP = 17;

  private static Net net(String text) {
    String[] parts = text.split("/", -1);
    return new Net(InetAddress.ofLiteral(parts[0]), Integer.parseInt(parts[1]));
  }

  private static XfrmPolicy encrypt(String from, String to) {
    return new XfrmPolicy(net(from), net(to), 0, false, true, 0);
  }

  private static XfrmPolicy pass(String from, String to) {
    return new XfrmPolicy(net(from), net(to), 0, false, false, 0);
  }

  private static IpsecPolicyMatcher rules(XfrmPolicy... policies) {
    return new IpsecPolicyMatcher(List.of(policies));
  }

  private static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  private static Access access(List<String> allow, List<String> deny) {
    return new Access(
        allow.stream().map(n -> new Prefix(net(n).address(), net(n).bits())).toList(),
        deny.stream().map(n -> new Prefix(net(n).address(), net(n).bits())).toList());
  }

  @Test
  void aPolicyIsForItsOwnSendersAlone() {
    IpsecPolicyMatcher branch = rules(encrypt("10.0.0.0/24", "10.1.0.0/24"));
    assertThat(branch.encryptedDestinations(List.of(ip("203.0.113.10")), false))
        .isEqualTo(Access.EVERYBODY);
    assertThat(branch.encryptedDestinations(List.of(ip("10.0.0.100")), false))
        .isEqualTo(access(List.of("10.1.0.0/24"), List.of()));
    assertThat(branch.encryptedDestinations(null, false))
        .as("sender not known")
        .isNotEqualTo(Access.EVERYBODY);
  }

  /** All of an office's traffic goes through the tunnel, but not that between its own machines. */
  @Test
  void whatPassesBeforeIsAnException() {
    IpsecPolicyMatcher office =
        rules(pass("10.0.0.0/24", "10.0.0.0/24"), encrypt("10.0.0.0/24", "0.0.0.0/0"));
    List<InetAddress> here = List.of(ip("10.0.0.100"), ip("203.0.113.10"));
    assertThat(office.encryptedDestinations(here, false))
        .isEqualTo(access(List.of("0.0.0.0/0"), List.of("10.0.0.0/24")));
    assertThat(office.encryptedSources(List.of(ip("10.0.0.5")), false).deny()).hasSize(1);
    assertThat(office.mayEncrypt(ip("10.0.0.1"), ip("10.0.0.5"), TCP)).isFalse();
    assertThat(office.alwaysEncrypts(ip("10.0.0.5"))).isFalse();
  }

  @Test
  void whatPassesAfterwardsIsNone() {
    IpsecPolicyMatcher strict =
        rules(encrypt("0.0.0.0/0", "10.0.0.0/8"), pass("0.0.0.0/0", "10.0.0.0/24"));
    assertThat(strict.encryptedDestinations(null, false))
        .isEqualTo(access(List.of("10.0.0.0/8"), List.of()));
    assertThat(strict.mayEncrypt(null, ip("10.0.0.5"), TCP)).isTrue();
    assertThat(strict.alwaysEncrypts(ip("10.0.0.5"))).isTrue();
  }

  @Test
  void aPolicyForOneProtocolLeavesTheOthers() {
    IpsecPolicyMatcher tcp =
        rules(new XfrmPolicy(net("::/0"), net("2001:db8::/32"), TCP, true, true, 0));
    assertThat(tcp.mayEncrypt(null, ip("2001:db8::1"), TCP)).isTrue();
    assertThat(tcp.mayEncrypt(null, ip("2001:db8::1"), UDP)).isFalse();
    assertThat(tcp.alwaysEncrypts(ip("2001:db8::1"))).isFalse();
    assertThat(tcp.mayEncrypt(null, ip("10.0.0.5"), TCP)).as("another family").isFalse();
  }
}
