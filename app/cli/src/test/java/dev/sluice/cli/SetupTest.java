package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What {@code ./dev setup} does to a machine that has services already. The machine is a folder:
 * its packages, services and package manager are programs that the test writes.
 */
class SetupTest {
  private static final Path REPOSITORY =
      Path.of("../..").toAbsolutePath().normalize();

  /** A service is a file in running/ while it runs, and one in enabled/ while it is that. */
  private static final String SYSTEMCTL =
      """
      #!/bin/bash
      cd "${0%/bin/*}"
      case "$*" in
        list-units) ;;
        list-units*) ls running | sed 's/$/.service loaded active running What it is/' ;;
        list-unit-files*) ls enabled | sed 's/$/.service enabled enabled/' ;;
        start*) touch "running/${2%.service}" ;;
        stop*) rm -f "running/${2%.service}" ;;
        enable*) touch "enabled/${2%.service}" ;;
        disable*) rm -f "enabled/${2%.service}" ;;
      esac
      """;

  @TempDir private Path machine = Path.of("");

  @BeforeEach
  void make() throws IOException {
    for (String folder : List.of("bin", "running", "enabled")) {
      Files.createDirectories(machine.resolve(folder));
    }
    program("systemctl", SYSTEMCTL);
  }

  @Test
  void servicesAreAfterwardsAsTheyWereBefore() throws Exception {
    services("running", "nginx", "mariadb", "started-by-hand");
    services("enabled", "nginx", "mariadb", "stopped-for-today");
    program(
        "apt-get",
        """
        #!/bin/bash
        cd "${0%/bin/*}"
        case "$*" in *install*) ;; *) exit 0 ;; esac
        echo "$*" >asked
        ./policy-rc.d || echo "no service may start" >>asked
        systemctl stop nginx
        systemctl disable mariadb
        for new in keepalived ssh; do
          systemctl enable $new
          systemctl start $new
        done
        """);
    String said = shell("install_packages keepalived openssh-server");
    assertThat(names("running")).containsExactly("mariadb", "nginx", "started-by-hand");
    assertThat(names("enabled")).containsExactly("mariadb", "nginx", "stopped-for-today");
    assertThat(said)
        .contains("the service keepalived stays stopped and disabled")
        .contains("the service ssh stays stopped and disabled");
    assertThat(Files.readString(machine.resolve("asked")))
        .contains("--no-remove", "keepalived openssh-server", "no service may start");
    assertThat(machine.resolve("policy-rc.d")).doesNotExist();
  }

  @Test
  void anInstallationThatFailsLeavesServicesAndPolicyAsTheyWere() throws Exception {
    services("running", "nginx");
    services("enabled", "nginx");
    Files.writeString(machine.resolve("policy-rc.d"), "the machine's own");
    program(
        "apt-get",
        """
        #!/bin/bash
        case "$*" in *install*) systemctl stop nginx; exit 100 ;; esac
        """);
    assertThat(shell("install_packages nginx-light"))
        .contains("apt-get could not install: nginx-light");
    assertThat(names("running")).containsExactly("nginx");
    assertThat(machine.resolve("policy-rc.d")).hasContent("the machine's own");
    assertThat(machine.resolve("policy-rc.d.before-sluice")).doesNotExist();
  }

  @Test
  void whatIsThereAndUsableIsNotMissing() throws Exception {
    program(
        "dpkg-query",
        """
        #!/bin/bash
        case "${!#}" in
          libbpf1) printf 'hi ' ;;
          libbpf-dev) printf 'ii ' ;;
          libc6-dev) printf 'rc ' ;;
          *) exit 1 ;;
        esac
        """);
    // Of another flavour, from elsewhere, or built by hand.
    for (String program : List.of("nginx", "keepalived", "sshd", "mariadbd")) {
      program(program, "#!/bin/sh\n");
    }
    assertThat(
            shell(
                "missing_packages libbpf1 libbpf-dev libc6-dev nginx-light keepalived"
                    + " openssh-server mariadb-server libusrsctp-examples"))
        .isEqualTo("libc6-dev libusrsctp-examples ");
  }

  private void services(String folder, String... names) throws IOException {
    for (String name : names) {
      Files.createFile(machine.resolve(folder).resolve(name));
    }
  }

  private List<String> names(String folder) throws IOException {
    try (Stream<Path> all = Files.list(machine.resolve(folder))) {
      return all.map(p -> String.valueOf(p.getFileName())).sorted().toList();
    }
  }

  private void program(String name, String text) throws IOException {
    Path file = Files.writeString(machine.resolve("bin").resolve(name), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /** Both outputs of a line that knows what ./dev knows, on the test's machine. */
  private String shell(String line) throws IOException, InterruptedException {
    String script =
        "set -eu; root=$1; . \"$root/tools/common.sh\"; is_root() { :; }; policy=$2; " + line;
    var builder =
        new ProcessBuilder(
            "bash", "-c", script, "dev", REPOSITORY.toString(), machine + "/policy-rc.d");
    builder.environment().put("PATH", machine + "/bin:/usr/bin:/bin");
    Process process = builder.redirectErrorStream(true).start();
    process.getOutputStream().close();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    return said;
  }
}
