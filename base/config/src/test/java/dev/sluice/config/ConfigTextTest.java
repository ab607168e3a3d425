package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigTextTest {
  private static final String SECRETS =
      """
      # the old password was hunter0
      $PASS=hunter1
      $CHECK=HTTP_GET { \\
        url { \\
          path /health?token=hunter2 \\
        } \\
      }
      vrrp_instance web {
        authentication { auth_type PASS auth_pass $PASS }
        notify_master "/bin/true hunter3"
      }
      vrrp_instance mail { $LATE=hunter4
        authentication {
          auth_pass hunter{5}x
          pasword hunter6
        }
      }
      virtual_server 192.0.2.10 80 {
        real_server 192.0.2.21 80 {
          $CHECK
        }
      }
      """;

  private static ConfigText read(String text) {
    return ConfigLoader.parse("test.conf", text, new EmptyEnvironment()).text();
  }

  private static String service(int n) {
    return """
    virtual_server 192.0.2.%d 80 {
      lb_algo rr
      lb_kind NAT
      protocol TCP
      real_server 10.0.0.%d 80 {
        weight 2
      }
    }
    """
        .formatted(n, n);
  }

  @Test
  void secretsAreMaskedWhereverTheyComeFrom() {
    assertThat(String.join("\n", read(SECRETS).blocksWith("", 100).lines()))
        .contains("auth_pass *** }", "      url {\n        path /health?***", "/bin/true ***")
        .doesNotContain("hunter", "5}x");
  }

  @Test
  void aSearchCannotProbeForASecret() {
    assertThat(read(SECRETS).blocksWith("hunter", 100).lines()).isEmpty();
  }

  @Test
  void aSearchReturnsWholeBlocksUpToTheLimit() {
    ConfigText text = read(service(1) + service(2).replaceFirst(" \\{", "\n{") + service(3));
    ConfigText.Excerpt second = text.blocksWith("REAL_SERVER 10.0.0.2", 9);
    assertThat(second.lines()).hasSize(9).startsWith("virtual_server 192.0.2.2 80", "{");
    assertThat(second.truncated()).isFalse();
    assertThat(text.blocksWith("", 8))
        .isEqualTo(new ConfigText.Excerpt(service(1).lines().toList(), true));
  }

  @Test
  void itIsWhatWasReadAndNotWhatIsOnDiskNow(@TempDir Path folder) throws IOException {
    Path main = folder.resolve("main.conf");
    Path included = folder.resolve("included.conf");
    Files.writeString(
        main,
        service(1).replace("lb_algo rr", "lb_algo rr # a comment\n@nobody quorum 7")
            + "include included.conf\n$N=3\n"
            + service(3).replace("192.0.2.3", "192.0.2.$N")
            + service(4).replace("weight 2", "~SEQ(w, 2, 2) weight ${w}"));
    Files.writeString(included, service(2));
    List<String> expected = (service(1) + service(2) + service(3) + service(4)).lines().toList();
    var file = new ConfigFile(main);
    ConfigText first = file.read(new EmptyEnvironment()).text();
    // A reload passes over the blocks that have not changed.
    ConfigText reloaded = file.read(new EmptyEnvironment()).text();
    Files.writeString(included, service(9));
    assertThat(first.blocksWith("", 100).lines()).isEqualTo(expected);
    assertThat(reloaded.blocksWith("", 100).lines()).isEqualTo(expected);
  }
}
