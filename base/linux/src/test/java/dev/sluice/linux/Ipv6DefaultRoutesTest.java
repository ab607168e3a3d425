package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class Ipv6DefaultRoutesTest {
  private static final String ANY = "00000000000000000000000000000000 00 ";
  private static final String ROUTER = "fe80000000000000b029 02fffe8a6445 ".replace(" 02", "02");

  private static String route(String flags, String device) {
    return ANY + ANY + ROUTER + "00000400 00000001 00000000 " + flags + "     " + device;
  }

  @Test
  void learnedRoutesAreDistinguishedFromStaticOnes() {
    String reject = route("00200200", "lo");
    String subnet =
        route("00450003", "eth9").replaceFirst("0{32} 00", "2001" + "0".repeat(28) + " 40");
    assertThat(Ipv6DefaultRoutes.of(List.of(reject, subnet)))
        .isEqualTo(new Ipv6DefaultRoutes(false, List.of()));
    assertThat(Ipv6DefaultRoutes.of(List.of(route("00000003", "eth0"), reject)))
        .isEqualTo(new Ipv6DefaultRoutes(true, List.of()));
    assertThat(Ipv6DefaultRoutes.of(List.of(route("00450003", "eth0.7"), reject)))
        .isEqualTo(new Ipv6DefaultRoutes(true, List.of("eth0.7")));
  }
}
