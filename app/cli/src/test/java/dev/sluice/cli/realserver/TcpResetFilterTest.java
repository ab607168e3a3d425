package dev.sluice.cli.realserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.cli.CommandLine;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code --drop-refusals} without a kernel; {@code DroppedRefusalsTest} has one. */
class TcpResetFilterTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("192.0.2.10");

  private final List<String> said = new ArrayList<>();

  @Test
  void onlyInstallingARuleNeedsNft() {
    var filter = new TcpResetFilter(Optional.empty(), said::add);
    filter.show(VIP);
    filter.apply(new TcpResetDropRule(VIP, List.of()));
    assertThatThrownBy(() -> filter.apply(new TcpResetDropRule(VIP, List.of(80))))
        .hasMessageContaining("192.0.2.10")
        .hasMessageContaining("install the package nftables");
    assertThat(said).isEmpty();
  }

  @Test
  void aFailureOfNftIsReported() {
    var filter = new TcpResetFilter(Optional.of(Path.of("/bin/false")), said::add);
    assertThatThrownBy(() -> filter.apply(new TcpResetDropRule(VIP, List.of(80))))
        .hasMessageContaining("nf_tables");
    assertThat(said).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "65536", "http", "80,", "", "80;flush", "none,80", "99999999999"})
  void aBadPortIsAUsageError(String ports) {
    CommandLine result = script("--drop-refusals=" + ports);
    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.err()).contains("is not a TCP port");
    assertThat(result.out()).isEmpty();
  }

  @Test
  void theScriptHasAUnitForTheRule() {
    String commands = new TcpResetDropRule(VIP, List.of(80, 443)).commands();
    assertThat(script("--drop-refusals=443,80", "--drop-refusals=80").out())
        .startsWith(script().out().replaceFirst("SCRIPT\n$", ""))
        .contains("ExecStart=nft '" + commands + "'\n")
        .contains("systemctl restart vip-192.0.2.10-refusals.service");
    assertThat(script().out()).doesNotContain("nft");
    assertThat(script("--drop-refusals=none").out())
        .contains("systemctl disable --now vip-192.0.2.10-refusals.service")
        .doesNotContain("ExecStart=nft");
  }

  private static CommandLine script(String... options) {
    var words = new ArrayList<>(List.of("realserver", "script", "192.0.2.10"));
    words.addAll(List.of(options));
    return CommandLine.run(words.toArray(String[]::new));
  }
}
