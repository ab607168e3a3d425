package dev.sluice.daemon.vrrp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.lvs.ServiceTable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reload replaces a tracked program by a virtual server, and then the VIP moves. */
class StrandedConnectionResetterTest {
  /** No other test uses this loopback address, so only the sockets of this one are reset. */
  private static final InetAddress VIP = InetAddress.ofLiteral("127.0.77.10");

  private static final int PORT = 18_077;
  private static final String INSTANCE =
      "vrrp_instance web {;interface eth0;virtual_router_id 51;virtual_ipaddress {;127.0.77.10;};";
  private static final String FLOATING =
      "vrrp_track_program nginx {;port 18077;};" + INSTANCE + "track_program {;nginx;};};";
  private static final String BOTH_SERVE =
      INSTANCE
          + "};virtual_server 127.0.77.10 18077 {;protocol TCP;real_server 192.0.2.11 18077 {;};};";

  private final StrandedConnectionResetter stranded = new StrandedConnectionResetter((_, _) -> {});

  @BeforeEach
  void trackTheProgram() {
    configure(FLOATING);
    assumeTrue(
        UnixAccounts.effectiveUid() == 0 && stranded.count().resettable(),
        "needs root and CONFIG_INET_DIAG_DESTROY");
  }

  @AfterEach
  void close() {
    stranded.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyConnectionsThatAreOlderThanTheServiceAreReset(boolean planeIsFirst) throws IOException {
    try (var server = new ServerSocket(PORT, 50, VIP);
        var older = new Socket(VIP, PORT);
        Socket _ = server.accept()) {
      if (planeIsFirst) {
        forward();
        configure(BOTH_SERVE);
      } else {
        configure(BOTH_SERVE);
        forward();
      }
      var _ = stranded.afterResets(new StrandedConnectionResetter.Count(Map.of(), true));
      try (var newer = new Socket(VIP, PORT);
          Socket accepted = server.accept()) {
        giveUpTheVip();
        assertIsReset(older);
        accepted.getOutputStream().write(7);
        assertThat(newer.getInputStream().read()).isEqualTo(7);
        assertThat(stranded.appliesTo(VIP)).as("at the next move").isFalse();
      }
    }
  }

  @Test
  void allAreResetIfTheVipMovesBeforeThePlaneHasTheService() throws IOException {
    configure(BOTH_SERVE);
    try (var server = new ServerSocket(PORT, 50, VIP);
        var client = new Socket(VIP, PORT);
        Socket _ = server.accept()) {
      giveUpTheVip();
      assertIsReset(client);
    }
  }

  private void configure(String text) {
    stranded.configure(
        ConfigLoader.parse("x", text.replace(';', '\n'), ConfigEnvironment.ofThisHost())
            .configuration());
  }

  private void forward() {
    var key = new VirtualServer.Key(VIP, PORT, Protocol.TCP);
    stranded.onTable(
        new ServiceTable(
            List.of(
                new ServiceTable.Service(
                    key,
                    ServiceTable.Scheduling.of("rr"),
                    ServiceTable.Persistence.NONE,
                    ServiceTable.Features.NONE,
                    List.of())),
            List.of()));
  }

  private void giveUpTheVip() {
    assertThat(stranded.appliesTo(VIP)).isTrue();
    var _ = stranded.start("web", Set.of(VIP)).join();
  }

  private static void assertIsReset(Socket client) throws IOException {
    client.setSoTimeout(5_000);
    assertThatThrownBy(() -> client.getInputStream().read()).hasMessageContaining("reset");
  }
}
