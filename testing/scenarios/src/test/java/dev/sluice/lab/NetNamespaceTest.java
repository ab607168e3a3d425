package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code net_namespace}: started outside, the daemon lives inside. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class NetNamespaceTest {
  private static final String VIP = "10.90.0.100";

  @Test
  void everythingHappensInTheNamespace(Lab lab) throws IOException {
    LabHost inside = lab.segment("lan").join(lab.host("inside"), "10.90.0.1/24");
    LabHost outside = lab.host("outside");
    Path output = lab.folder("output").resolve("namespace");
    LabDirector director =
        LabDirector.of(outside, Requirements.sluice(), configuration(inside.namespace(), output))
            .start();
    Await.until(
        "the VIP inside", Lab.AWAIT_TIMEOUT, () -> inside.holds(VIP), director.process()::log);
    lab.await("the daemon to say MASTER", () -> director.vrrpState("web").equals("MASTER"));
    Await.until(
        "the notify script",
        Lab.AWAIT_TIMEOUT,
        () -> Files.exists(output) && !read(output).isEmpty(),
        () -> "");
    assertThat(read(output)).isEqualTo("net:[" + inode(inside) + "]");

    director.configure(configuration(outside.namespace(), output));
    director.reload();
    director
        .process()
        .awaitLog("a running daemon stays in '" + inside.namespace(), Lab.AWAIT_TIMEOUT);
    assertThat(director.vrrpState("web")).isEqualTo("MASTER");

    director.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(inside.holds(VIP)).isFalse();
  }

  @Test
  void aNamespaceThatDoesNotExistIsSaidSo(Lab lab) {
    LabDirector director =
        LabDirector.of(
                lab.host("outside"),
                Requirements.sluice(),
                configuration("slc-certainly-not-there", lab.folder("output").resolve("namespace")))
            .start();
    Await.until(
        "its end", Lab.AWAIT_TIMEOUT, () -> !director.process().alive(), director.process()::log);
    assertThat(director.process().exitStatus()).isEqualTo(1);
    assertThat(director.process().log())
        .contains("ip netns add slc-certainly-not-there")
        .doesNotContain("\tat ");
  }

  private static long inode(LabHost host) throws IOException {
    return ((Number) Files.getAttribute(host.namespaceFile(), "unix:ino")).longValue();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      return "";
    }
  }

  private static String configuration(String namespace, Path output) {
    String script =
        "notify_master \"/bin/sh -c 'readlink /proc/self/ns/net > %s'\"".formatted(output);
    return "net_namespace %s%n".formatted(namespace)
        + "global_defs {\n  enable_script_security\n  script_user root\n}\n"
        + ConfigBlocks.instance(100, "0.3", VIP + "/24", script);
  }
}
