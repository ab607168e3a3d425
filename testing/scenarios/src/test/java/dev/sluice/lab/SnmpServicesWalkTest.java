package dev.sluice.lab;

import dev.sluice.lab.SnmpComparison.Explained;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The tables of virtual and real servers, beside those of a keepalived that has IPVS. */
@Tag("netns")
@Tag("ipvs")
@Tag("keepalived")
@Tag("long")
@ExtendWith(InKernelWithIpvs.class)
class SnmpServicesWalkTest {
  private static final List<Explained> EXPLAINED =
      List.of(
          new Explained("K.1.1.0: .* \\| STRING: \"sluice .*", "the program's own name"),
          new Explained(
              "K.1.3.[136].0: .*", "without a mail server: the defaults; keepalived has zeros"),
          new Explained(
              "K.3.3.1.(16|5[789]|6[4-7]).[245]: .* \\| -",
              "a service without checks has no times of checks"),
          new Explained("K.3.4.1.(46|5[01]).[245].1: .* \\| Gauge32: 0", "nor has a server"),
          new Explained(
              "K.3.3.1.(58|65|67).[13]: Gauge32: \\d+ \\| Gauge32: \\d+",
              "the times that the first check runs with; keepalived has what stands outside the check"),
          new Explained(
              "K.3.4.1.(4[14589]|51).(1.[23]|3.1): .* \\| .*[^-]", "the same of a server"),
          new Explained(
              "K.3.3.1.51.[45]: .* \\| -", "the granularity for IPv6, of services for IPv4"),
          new Explained(
              "K.3.3.1.60.\\d: INTEGER: 1 \\| -",
              "the default of weights is in each server's weight"));

  private static final List<Explained> OLDER =
      List.of(
          new Explained(
              "K.(1.12|3.3.1.7[2-8]|3.4.1.(5[6-9]|6[012]))\\.[.\\d]+: - \\| .*", "new in 2.3"));

  private static final String CONFIGURATION =
      """
      global_defs {
        router_id lb1
        script_user root
        enable_snmp_checker
        enable_traps
        snmp_socket unix:SOCKET
      }
      virtual_server_group shops {
        10.94.1.110 80
        10.94.1.120-122 80
      }
      virtual_server_group marks {
        fwmark 9
      }
      virtual_server 10.94.1.100 80 {
        snmp_name web
        delay_loop 3
        lb_algo wrr
        lb_kind DR
        protocol TCP
        quorum 4
        hysteresis 1
        quorum_up "/usr/bin/true up"
        quorum_down "/usr/bin/true down"
        virtualhost www.example.org
        sorry_server 10.94.1.29 80
        real_server 10.94.1.21 80 {
          snmp_name first
          weight 2
          uthreshold 100
          lthreshold 50
          notify_up "/usr/bin/true up"
          notify_down "/usr/bin/true down"
          MISC_CHECK {
            misc_path /usr/bin/true
            misc_timeout 60
            warmup 0
          }
        }
        real_server 10.94.1.1 80 {
          weight 5
          inhibit_on_failure
          HTTP_GET {
            url {
              path /
            }
            connect_timeout 2
            retry 0
            warmup 1
          }
        }
      }
      virtual_server 10.94.1.100 53 {
        lb_algo sh
        sh-port
        lb_kind NAT
        protocol UDP
        ops
        real_server 10.94.1.22 5353 {
        }
      }
      virtual_server 2001:db8::100 443 {
        lb_algo mh
        mh-fallback
        lb_kind TUN type gue port 6080
        protocol TCP
        persistence_timeout 600
        persistence_granularity 64
        alpha
        omega
        retry 2
        delay_before_retry 4
        connect_timeout 6
        warmup 1
        real_server 2001:db8::21 443 {
          MISC_CHECK {
            misc_path /usr/bin/true
          }
        }
      }
      virtual_server fwmark 7 {
        lb_algo lc
        lb_kind DR
        persistence_timeout 30
        persistence_granularity 255.255.255.0
        real_server 10.94.1.23 0 {
        }
      }
      virtual_server group shops {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        real_server 10.94.1.24 8080 {
          weight 3
        }
      }
      """;

  @Test
  void saysWhatKeepalivedSays(Lab lab) throws IOException {
    SnmpMachine machine = SnmpMachine.in(lab);
    new SnmpComparison(
            machine,
            CONFIGURATION.replace("SOCKET", machine.socket().toString()),
            Map.of("K.3.3.1.23.1", "INTEGER: 2", "K.3.3.1.23.3", "INTEGER: 1"))
        .check(500, EXPLAINED, OLDER, "--plane", "none");
  }
}
