package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.NetworkNamespace;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code sluice genhash} beside keepalived's. */
@Tag("netns")
@Tag("keepalived")
@ExtendWith(LabExtension.class)
@Tag("rest")
class GenhashParityTest {
  @Test
  void genhashPrintsTheSame(Lab lab) throws Exception {
    Requirements.tool("genhash", "keepalived");
    LabHost host = lab.host("director");
    SSLContext tls = VerdictParityTest.certificate(lab.folder("genhash"));
    try (TestServers _ =
        NetworkNamespace.in(host.namespaceFile(), () -> new TestServers(tls, List.of()))) {
      for (String options :
          List.of(
              "-p 8003", "-p 8017 -P 1.1", "-p 8101", "-p 8020 -V shop.example", "-S -p 8005")) {
        List<String> words = new ArrayList<>(List.of("-s", "127.0.0.1", "-u", "/"));
        words.addAll(List.of(options.split(" ", -1)));
        var theirs = new ArrayList<>(List.of("genhash"));
        var ours = new ArrayList<>(List.of(Requirements.launcher().toString(), "genhash"));
        theirs.addAll(words);
        ours.addAll(words);
        String digest = host.exec(theirs.toArray(String[]::new));
        assertThat(digest).matches("[0-9a-f]{32}\\n");
        assertThat(host.exec(ours.toArray(String[]::new))).as(options).isEqualTo(digest);
      }
    }
  }
}
