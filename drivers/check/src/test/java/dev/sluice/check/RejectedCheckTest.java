package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.testing.TestNet;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A firewall's ICMP error has the errno of a closed port, but is no graceful stop. */
@Tag("netns")
@Timeout(120)
class RejectedCheckTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final String RULES =
      "add table inet f; add chain inet f in { type filter hook input priority 0; };"
          + " add rule inet f in tcp dport 80 reject";

  private static CheckResult result(String host, int port) throws Exception {
    var recorder = new Recorder();
    try (CheckEngine engine = TestNet.in(host, () -> CheckEngine.start(recorder))) {
      var check = Checks.tcp(port, Checks.pace(HOUR, 0, HOUR, false));
      engine.apply(List.of(new CheckTarget(Checks.id(1, 0), check)));
      return recorder.first();
    }
  }

  @Test
  void onlyAResetCountsAsRefusing() throws Exception {
    Assumptions.assumeTrue(Files.isExecutable(Path.of("/usr/sbin/nft")), "needs nftables");
    try (var net = new TestNet()) {
      String host = net.namespace("h");
      TestNet.ip("netns", "exec", host, "/usr/sbin/nft", RULES);
      assertThat(result(host, 81).refusing()).isTrue();
      CheckResult rejected = result(host, 80);
      assertThat(rejected.evidence()).isEqualTo("connection refused by an ICMP error");
      assertThat(rejected.refusing()).isFalse();
    }
  }
}
