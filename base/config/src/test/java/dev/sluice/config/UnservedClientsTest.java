package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Services that keepalived takes, and some of whose clients would get no answer. */
final class UnservedClientsTest {
  private static final String DRAINED =
      """
      virtual_server 192.0.2.1 80 {
        lb_algo %s
        lb_kind NAT
        protocol TCP
        %s
        real_server 10.0.0.1 80 {
          weight 0
          TCP_CHECK {
          }
        }
        real_server 10.0.0.2 80 {
          TCP_CHECK {
          }
        }
      }
      """;

  private static LoadResult read(String text) {
    return ConfigLoader.parse("x", text, new FakeEnvironment());
  }

  private static List<String> codes(String text) {
    return read(text).diagnostics().stream().map(Diagnostic::code).toList();
  }

  @Test
  void aHashThatLeadsToADrainedServerRefuses() {
    assertThat(codes(DRAINED.formatted("sh", "sh-port"))).containsExactly("hash-refuses");
    assertThat(codes(DRAINED.formatted("mh", ""))).containsExactly("hash-refuses");
    assertThat(codes(DRAINED.formatted("sh", "sh-fallback"))).isEmpty();
    assertThat(codes(DRAINED.formatted("rr", ""))).isEmpty();
  }

  @Test
  void redispatchThatCannotMoveAnythingIsNamed() {
    String text =
        "virtual_server 192.0.2.1 80 {\nprotocol TCP\nredispatch\n%s\nreal_server 10.0.0.1 80 {\n}\n}";
    assertThat(codes(text.formatted("lb_kind DR"))).contains("redispatch");
    assertThat(codes(text.formatted("persistence_timeout 60"))).contains("redispatch");
    assertThat(codes(text.formatted("lb_kind NAT"))).doesNotContain("redispatch");
    assertThat(codes(text.formatted("lb_kind DR\nauto_check"))).doesNotContain("redispatch");
  }

  @Test
  void withFoOnlyAVerdictMovesClients() {
    for (String line : List.of("redispatch", "passive_check 20")) {
      LoadResult loaded = read(DRAINED.formatted("fo", line));
      assertThat(loaded.diagnostics()).map(Diagnostic::code).containsExactly("fo-verdict-only");
      assertThat(loaded.configuration().virtualServers())
          .isEqualTo(read(DRAINED.formatted("fo", "")).configuration().virtualServers());
    }
  }

  @Test
  void haproxysSpellingOfRedispatchGetsAHint() {
    assertThat(read(DRAINED.formatted("rr", "option redispatch")).diagnostics())
        .map(Diagnostic::remedy)
        .containsExactly("did you mean 'redispatch'?");
  }

  /** A health port, or a service of its own next to UDP, is no mistake. */
  @Test
  void aWebServiceForUdpIsNamed() {
    String text =
        """
        virtual_server 192.0.2.1 80 {
          protocol %s
          lb_algo rr
          lb_kind NAT
          real_server 10.0.0.1 80 {
            HTTP_GET {
              %s
              url {
                path /
                status_code 200
              }
            }
          }
        }
        """;
    assertThat(codes(text.formatted("UDP", ""))).containsExactly("web-by-udp");
    assertThat(codes(text.formatted("UDP", "connect_port 8080"))).isEmpty();
    assertThat(codes(text.formatted("TCP", ""))).isEmpty();
    String mark = text.replace("192.0.2.1 80", "fwmark 1").replace("protocol %s", "%s");
    assertThat(codes(mark.formatted("", ""))).isEmpty();
  }

  /** Not also that quorum 1 is reduced to 1; the status is that of keepalived 2.2.7. */
  @Test
  void aServiceWithoutAnyWeightIsReportedOnce() {
    LoadResult result =
        read(
            """
            virtual_server 192.0.2.1 80 {
              lb_algo rr
              lb_kind NAT
              protocol TCP
              real_server 10.0.0.1 80 {
                weight 0
                TCP_CHECK {
                }
              }
            }
            """);
    assertThat(result.diagnostics())
        .extracting(Diagnostic::code)
        .containsExactly("all-weights-zero");
    assertThat(result.verdict().exitStatus()).isEqualTo(5);
  }

  /** keepalived goes on with the sorry server when both are back, and says nothing. */
  @Test
  void aQuorumThatAllServersTogetherDoNotRegain() {
    String text =
        """
        virtual_server 192.0.2.1 80 {
          lb_algo rr
          lb_kind NAT
          protocol TCP
          quorum %d
          hysteresis 1
          sorry_server 10.0.0.9 80
          real_server 10.0.0.1 80 {
            weight 2
            TCP_CHECK {
            }
          }
          real_server 10.0.0.2 80 {
            TCP_CHECK {
            }
          }
        }
        """;
    assertThat(codes(text.formatted(3))).containsExactly("hysteresis-out-of-reach");
    assertThat(read(text.formatted(3)).verdict().exitStatus()).isZero();
    assertThat(codes(text.formatted(2))).isEmpty();
  }

  @Test
  void onePacketSchedulingForgetsWhoseAnswerItIs() {
    String text =
        """
        virtual_server 192.0.2.1 53 {
          lb_algo rr
          lb_kind %s
          protocol UDP
          ops
          real_server 10.0.0.1 53 {
            MISC_CHECK {
              misc_path "/bin/true"
            }
          }
        }
        """;
    assertThat(codes(text.formatted("NAT"))).contains("ops-nat");
    assertThat(codes(text.formatted("DR"))).doesNotContain("ops-nat");
  }

  /** As Debian's keepalived 2.2.7 reads it. */
  @Test
  void portZeroIsNoPort() {
    LoadResult result =
        read(
            """
            virtual_server fwmark 31 {
              lb_kind NAT
              lb_algo rr
              real_server 10.0.0.1 0 {
              }
              sorry_server 10.0.0.2 0
            }
            virtual_server 192.0.2.1 0 {
              lb_kind NAT
              lb_algo rr
              protocol TCP
              persistence_timeout 30
              real_server 10.0.0.1 0 {
              }
            }
            """);
    assertThat(result.diagnostics())
        .extracting(Diagnostic::severity)
        .doesNotContain(Diagnostic.Severity.ERROR, Diagnostic.Severity.FATAL);
    assertThat(result.configuration().virtualServers())
        .singleElement()
        .satisfies(s -> assertThat(s.realServers()).hasSize(1));
  }
}
