package dev.sluice.cli.help;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What TAB offers in bash, with a daemon that has two instances and two services. */
class ShellCompletionScriptsTest {
  private static final String DAEMON =
      """
      sluice() {
        case "$*" in
          'help --names instance') printf '%s\\n' VI_1 VI_2 '$(touch /dev/full)' ;;
          'help --names server') printf '%s\\n' web1 web2 ;;
          'help --names service') printf '%s\\n' 192.0.2.10:80 192.0.2.10:443 '[2001:db8::1]:80' ;;
        esac
      }
      """;

  private static final String BASH = ShellCompletionScripts.bash();

  /** The offers for a line that bash has cut into words; the last one is being typed. */
  private static List<String> offers(String... words) throws IOException {
    StringBuilder script = new StringBuilder(DAEMON).append(BASH).append("COMP_WORDS=(");
    for (String word : words) {
      script.append('\'').append(word).append("' ");
    }
    script.append(")\nCOMP_CWORD=").append(words.length - 1);
    script.append("\n_sluice\nprintf '%s\\n' \"${COMPREPLY[@]}\"\n");
    Process bash =
        new ProcessBuilder("bash", "-c", script.toString()).redirectErrorStream(true).start();
    bash.getOutputStream().close();
    return new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
        .lines()
        .toList();
  }

  @Test
  void verbsKindsAndNames() throws IOException {
    assertThat(offers("sluice", "help", "service_d")).containsExactly("service_down");
    assertThat(offers("sluice", "wh")).containsExactly("why", "which");
    assertThat(offers("sluice", "why", "in")).containsExactly("instance");
    assertThat(offers("sluice", "why", "instance", ""))
        .containsExactly("VI_1", "VI_2", "$(touch /dev/full)");
    assertThat(offers("sluice", "why", "instance", "VI_2")).containsExactly("VI_2");
    assertThat(offers("sluice", "why", "instance", "--js")).containsExactly("--json");
  }

  @Test
  void everyCommandAndOptionIsOffered() throws IOException {
    assertThat(offers("sluice", "")).isEqualTo(Subcommands.names());
    String zsh = ShellCompletionScripts.zsh();
    for (String verb : Subcommands.names()) {
      List<String> options = HelpTest.publicOptions(verb);
      assertThat(offers("sluice", verb, "-")).as(verb).containsAll(options);
      int start = zsh.indexOf("\n  " + verb + ")\n");
      assertThat(zsh.substring(start, zsh.indexOf(";;\n", start)))
          .contains(options.stream().map(option -> "'" + option + "[").toList());
    }
  }

  @Test
  void theWordsOfAnArgumentAreOffered() throws IOException {
    assertThat(offers("sluice", "realserver", "s")).containsExactly("script");
    assertThat(offers("sluice", "demo", "k")).containsExactly("kubernetes");
    assertThat(offers("sluice", "announce-config", "")).contains("bird", "frr");
    assertThat(offers("sluice", "get", "serve")).containsExactly("servers");
    assertThat(offers("sluice", "ipvsadm", "--add-ser")).contains("--add-service");
    assertThat(offers("sluice", "switchover", "VI")).containsExactly("VI_1", "VI_2");
    for (String verb :
        List.of("why", "drain", "undrain", "maintenance", "set", "remove", "reset")) {
      assertThat(offers("sluice", verb, "")).contains("server", "real", "service");
      assertThat(offers("sluice", verb, "server", "")).containsExactly("web1", "web2");
    }
  }

  @Test
  void theServiceOfAClient() throws IOException {
    assertThat(offers("sluice", "which", "198.51.100.7", "192.0.2.10", ":", "4"))
        .containsExactly("443");
  }

  @Test
  void namesWithColons() throws IOException {
    assertThat(offers("sluice", "why", "service", "192"))
        .containsExactly("192.0.2.10:80", "192.0.2.10:443");
    assertThat(offers("sluice", "why", "service", "192.0.2.10", ":", "4")).containsExactly("443");
    assertThat(offers("sluice", "why", "service", "192.0.2.10", ":")).containsExactly("80", "443");
  }
}
