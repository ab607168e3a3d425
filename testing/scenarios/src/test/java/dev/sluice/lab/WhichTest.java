package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** An operator asks which server a client would get, and the client then gets it. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class WhichTest {
  private static final String VIP = "10.103.1.100";
  private static final String CLIENT = "10.103.1.9";

  private static final String SERVICES =
      """
      virtual_server %s 80 {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        delay_loop 1
        sorry_server 10.103.2.13 80
        real_server 10.103.2.11 80 {
          TCP_CHECK {
          }
        }
        real_server 10.103.2.12 80 {
          TCP_CHECK {
          }
        }
      }
      """
          .formatted(VIP);

  private static LenientJson ask(LabDirector director) {
    ExternalCommand.Result result = director.runCommand("which", CLIENT, VIP + ":80", "--json");
    assertThat(result.status()).as(result.err()).isZero();
    return LenientJson.parse(result.out());
  }

  /** The server that the client's next request reaches, as 10.103.2.11:80. */
  private static String next(NatNetwork net) {
    var servers = HttpTrafficProbe.runSequentially(net.client, VIP, 80, 1).perServer().keySet();
    String name = List.copyOf(servers).getFirst();
    return "10.103.2.1" + name.charAt(name.length() - 1) + ":80";
  }

  @Test
  void theClientGetsTheServerThatWasNamed(Lab lab) {
    var net = new NatNetwork(lab, "10.103.1", "10.103.2");
    net.director.address("eth0", VIP + "/32");
    for (int i = 1; i <= 3; i++) {
      LabWebServer.start(net.web(i), 80, 0);
    }
    LabDirector director =
        LabDirector.sluice(net.director, Requirements.launcher(), SERVICES).start();
    director.awaitReal("10.103.2.11", "up");
    director.awaitReal("10.103.2.12", "up");
    for (int i = 0; i < 4; i++) {
      LenientJson answer = ask(director);
      for (int again = 0; again < 3; again++) {
        assertThat(ask(director)).isEqualTo(answer);
      }
      assertThat(answer.get("reason").text()).isEqualTo("scheduler");
      assertThat(next(net)).isEqualTo(answer.get("server").text());
    }

    assertThat(director.runCommand("drain", "service", VIP).status()).isZero();
    lab.await("the sorry server", () -> ask(director).get("reason").text().equals("sorry_server"));
    assertThat(next(net)).isEqualTo("10.103.2.13:80");

    ExternalCommand.Result nobody = director.runCommand("which", CLIENT, VIP + ":81");
    assertThat(nobody.status()).isEqualTo(3);
    assertThat(nobody.out())
        .isEqualTo(
            """
            %s to %s:81/tcp: no server
              there is no service %s:81/tcp; %s has 80/tcp
            """
                .formatted(CLIENT, VIP, VIP, VIP));
  }
}
