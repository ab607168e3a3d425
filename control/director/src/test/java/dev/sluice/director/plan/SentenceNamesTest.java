package dev.sluice.director.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.director.event.Explanation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SentenceNamesTest {
  private static final String FILE =
      """
      virtual_server 192.0.2.10 80 {
        name shop
        protocol TCP
        real_server 10.0.0.1 80 {
          name web1
        }
        real_server 10.0.0.2 80 {
          name web2
        }
        real_server 10.0.0.11 80 {
        }
      }
      virtual_server 192.0.2.11 80 {
        protocol TCP
        real_server 10.0.0.2 80 {
          name other
        }
      }
      virtual_server 2001:db8::10 53 {
        name dns
        protocol UDP
        real_server 2001:db8::1 53 {
          name ns1
        }
      }
      virtual_server fwmark 7 {
        name marked
        real_server 10.0.0.3 {
          name any
        }
      }
      """;

  private final SentenceNames names =
      SentenceNames.of(
          ConfigLoader.parse("test", FILE, ConfigEnvironment.ofThisMachine()).configuration());

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no quorum in 192.0.2.10:80/tcp: 10.0.0.2:80 is down | no quorum in shop (192.0.2.10:80/tcp): web2 (10.0.0.2:80) is down
          10.0.0.2:80 of 192.0.2.11:80/tcp                    | other (10.0.0.2:80) of 192.0.2.11:80/tcp
          [2001:db8::1]:53 of [2001:db8::10]:53/udp.          | ns1 ([2001:db8::1]:53) of dns ([2001:db8::10]:53/udp).
          10.0.0.3:0 of fwmark 7                              | any (10.0.0.3:0) of marked (fwmark 7)
          10.0.0.1:80/tcp lacks local ports                   | web1 (10.0.0.1:80/tcp) lacks local ports
          10.0.0.1:80 and again 10.0.0.1:80                   | web1 (10.0.0.1:80) and again 10.0.0.1:80
          lb2's 10.0.0.1:80 isn't up                          | lb2's web1 (10.0.0.1:80) isn't up
          """)
  void addsANameOnce(String sentence, String named) {
    assertThat(names.in(sentence)).isEqualTo(named);
    assertThat(names.in(named)).isEqualTo(named);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "see 'sluice why service 192.0.2.10:80/tcp'",
        "run there: sluice why real 10.0.0.1:80",
        "it fails; remedy: restart 10.0.0.1:80",
        "there is no real server '10.0.0.1:80'",
        "http://10.0.0.1:80/health answers 503",
        "10.0.0.1 is MASTER",
        "10.0.0.2:80 has two names",
        "10.0.0.11:80, 110.0.0.1:80, 10.0.0.1:8080, 192.0.2.10:80/udp, fwmark 7 inet6",
        "at 12:00:05 02:00:00:00:00:01 sent 999.0.0.1:99999/tcp, [::::]:1 and fwmark 9999999999"
      })
  void leavesCommandsAndOtherAddressesAlone(String sentence) {
    assertThat(names.in(sentence)).isEqualTo(sentence);
  }

  @Test
  void aSymptomNamesItsServersAlsoWithoutPorts() {
    assertThat(symptom("192.0.2.10:80/tcp", "10.0.0.2"))
        .isEqualTo(
            "shop (192.0.2.10:80/tcp): no answer. Probably web2 (10.0.0.2) is deaf."
                + " Proof: ping 10.0.0.2. Remedy: on 10.0.0.2: start it");
    assertThat(symptom("[2001:db8::10]:53/udp", "2001:db8::1")).contains("ns1 (2001:db8::1) is");
  }

  private String symptom(String service, String server) {
    var found =
        new Explanation(
            "unanswered",
            service,
            "no answer",
            server + " is deaf",
            "ping " + server,
            "on " + server + ": start it");
    return names.in(found).sentence();
  }
}
