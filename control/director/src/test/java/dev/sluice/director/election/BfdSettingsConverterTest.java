package dev.sluice.director.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.codec.BfdAuthentication;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BfdSettingsConverterTest {
  private static BfdSettings of(String lines) {
    String text = "bfd_instance peer {\n" + lines + "\n}\n";
    return BfdSettingsConverter.convert(
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration()
            .trackers()
            .bfdInstances()
            .getFirst());
  }

  @Test
  void defaultsMatchKeepalived() {
    BfdSettings settings = of("neighbor_ip 192.0.2.2");
    assertThat(settings.name()).isEqualTo("peer");
    assertThat(settings.ends().local()).isNull();
    assertThat(settings.timing())
        .isEqualTo(
            new BfdSettings.Timing(
                Duration.ofMillis(10),
                Duration.ofMillis(10),
                Duration.ofSeconds(1),
                5,
                Duration.ZERO));
    assertThat(settings.passive()).isFalse();
  }

  /** B-11: keepalived would send 64. */
  @Test
  void ipv6PacketsHaveHopLimit255() {
    assertThat(of("neighbor_ip 2001:db8::2").hops()).isEqualTo(BfdSettings.Hops.SINGLE);
  }

  @ParameterizedTest
  @CsvSource({
    "ttl 64, 64, 64",
    "max_hops 3, 255, 252",
    "max_hops 255, 255, 0",
    "max_hops -1, 255, 0",
    "multihop, 255, 0",
    "multihop; max_hops 4, 255, 251"
  })
  void theMinTtlIsDerivedFromTheLocalTtl(String lines, int sent, int least) {
    assertThat(of("neighbor_ip 192.0.2.2\n" + lines.replace(';', '\n')).hops())
        .isEqualTo(new BfdSettings.Hops(sent, least));
  }

  @Test
  void intervalsAndRolesAreTakenOver() {
    BfdSettings settings =
        of(
            """
            neighbor_ip 192.0.2.2
            source_ip 192.0.2.1
            min_rx 50
            min_tx 60
            idle_tx 2000
            multiplier 3
            passive
            multihop
            """);
    assertThat(settings.ends().multihop()).isTrue();
    assertThat(settings.ends().local()).hasToString("/192.0.2.1");
    assertThat(settings.timing())
        .isEqualTo(
            new BfdSettings.Timing(
                Duration.ofMillis(60),
                Duration.ofMillis(50),
                Duration.ofSeconds(2),
                3,
                Duration.ZERO));
    assertThat(settings.passive()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "simple, SIMPLE",
    "md5, KEYED_MD5",
    "meticulous_md5, METICULOUS_MD5",
    "sha1, KEYED_SHA1",
    "meticulous_sha1, METICULOUS_SHA1"
  })
  void theFirstPasswordIsSent(String word, BfdAuthentication.Kind kind) {
    String lines = "neighbor_ip 192.0.2.2\nauth_type " + word + "\nauth_pass new 2\nauth_pass old";
    assertThat(of(lines).authentication())
        .isEqualTo(
            new BfdAuthentication(
                kind,
                List.of(new BfdAuthentication.Key(2, "new"), new BfdAuthentication.Key(1, "old"))));
  }
}
