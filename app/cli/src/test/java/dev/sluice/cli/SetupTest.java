package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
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
  private static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();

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
    program("apt-get", "#!/bin/sh\n");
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

  @Test
  void anotherSyslogDaemonIsNotReplaced() throws Exception {
    program("apt-get", "#!/bin/sh\n");
    program(
        "dpkg-query",
        """
        #!/bin/bash
        [ $# = 3 ] || exit 1
        echo 'ii  linux-kernel-log-daemon, system-log-daemon'
        echo 'rc  ftp-server'
        """);
    assertThat(shell("has_program() { false; }; missing_packages rsyslog vsftpd"))
        .isEqualTo("vsftpd ");
  }

  @Test
  void withoutAptTheMissingProgramsAreNamedWithTheLineForDnf() throws Exception {
    String lacking =
        "has_apt() { false; }; locate_jdk() { false; }; has_program() { [ $1 != ip ]; }; ";
    assertThat(shell(lacking + "(provide build) || echo status $?"))
        .containsPattern("lacks .*ip, JDK 25\n")
        .containsPattern("dnf install .*iproute java-25-openjdk-devel\n")
        .doesNotContain("clang", "epel")
        .endsWith("status 1\n");
  }

  @Test
  void withoutAptAMissingTestPackageStopsNothing() throws Exception {
    assertThat(shell("has_apt() { false; }; install_packages bird2 slapd; echo continued"))
        .contains("lacks bird, slapd\n", "dnf install bird openldap-servers\n")
        .endsWith("the tests that need them are skipped\ncontinued\n");
  }

  @Test
  void onRelativesOfRhelTheFurtherRepositoriesComeFirst() throws Exception {
    String advise = "has_apt() { false; }; (install_packages libbpf-dev nodejs) || true";
    Path release = machine.resolve("os-release");
    Files.writeString(release, "ID=\"rocky\"\nID_LIKE=\"rhel centos\"\nVERSION_ID=\"9.6\"\n");
    assertThat(shell(advise))
        .endsWith(
            """
            run:
              dnf install epel-release dnf-plugins-core
              crb enable
              dnf install --setopt=strict=0 libbpf-devel nodejs
            """);

    Files.writeString(release, "ID=\"rhel\"\nID_LIKE=\"fedora\"\nVERSION_ID=\"10.0\"\n");
    assertThat(shell(advise)).contains("On RHEL, first get", "crb enable");
  }

  @Test
  void theFirstTierInstallsNoBrowserDatabaseOrDirectoryServer() throws Exception {
    String[] servers = {"chromium", "mariadb-server", "postgresql", "redis-server", "slapd"};
    assertThat(shell("packages_for build dashboard test")).doesNotContain(servers);
    assertThat(shell("packages_for rest")).contains(servers);
  }

  @Test
  void anInstalledJdkComesFirstThenTheDistributionsThenCondaForges() throws Exception {
    installMaven("3.10.0");
    Path source = machine.resolve("jdk-source");
    Files.createSymbolicLink(machine.resolve("tools"), machine.resolve("bin"));
    program("jdk", "#!/bin/sh\necho conda-forge >jdk-source\n");
    program("dpkg-query", "#!/bin/sh\necho ii\n");
    program("apt-get", "#!/bin/sh\ncase $* in *openjdk-25*) echo apt >jdk-source ;; esac\n");
    String provide =
        "cd \"${policy%/*}\"; root=$PWD; locate_jdk() { JAVA_HOME=jdk; [ -e jdk-source ]; };"
            + " provide build";

    program("apt-cache", "#!/bin/sh\necho '  Candidate: 25.0.1+8-1'\n");
    Files.writeString(source, "installed");
    assertThat(shell(provide)).isEmpty();
    assertThat(source).hasContent("installed");

    Files.delete(source);
    assertThat(shell(provide)).contains("installing Debian packages: openjdk-25-jdk-headless");
    assertThat(source).hasContent("apt");

    Files.delete(source);
    program("apt-cache", "#!/bin/sh\n");
    assertThat(shell(provide)).isEmpty();
    assertThat(source).hasContent("conda-forge");
  }

  @Test
  void aTestPackageThatTheDistributionLacksIsLeftOut() throws Exception {
    installMaven("3.10.0");
    program("apt-get", "#!/bin/sh\n");
    program(
        "apt-cache",
        "#!/bin/sh\ncase $2 in wrk) echo 'Candidate: 4.1' ;; *) echo 'Candidate: (none)' ;; esac\n");
    assertThat(
            shell(
                "locate_jdk() { JAVA_HOME=jdk; }; missing_packages() { echo clang chromium wrk; };"
                    + " provide build test rest"))
        .contains("has no package chromium", "installing Debian packages: clang wrk\n");
  }

  @Test
  void aJdkThatIsNotThePinnedOneIsDiscarded() throws Exception {
    program("curl", "#!/bin/sh\necho something else >package.conda\n");
    assertThat(
            shell(
                "cd \"${policy%/*}\"; cp -r \"$root/tools\" .;"
                    + " HOSTTYPE=x86_64 CONDA_CHANNEL_ALIAS=file:///none tools/jdk || echo status $?"))
        .contains("does not have the pinned SHA-256")
        .endsWith("status 1\n");
    assertThat(names(".build")).isEmpty();
  }

  @Test
  void aMavenOrNodeJsThatIsTooOldIsReplacedOnce() throws Exception {
    Files.createSymbolicLink(machine.resolve("tools"), machine.resolve("bin"));
    program("npm", "#!/bin/sh\n");
    String provide =
        """
        cd "${policy%/*}"; root=$PWD; locate_jdk() { JAVA_HOME=jdk; }; missing_packages() { :; }
        provide build dashboard; mvn; node
        """;
    installMaven("3.10.0");
    program("node", "#!/bin/sh\necho v26.0.0\n");
    assertThat(shell(provide)).isEqualTo("Apache Maven 3.10.0\nv26.0.0\n");

    installMaven("3.9.9");
    program(
        "maven",
        """
        #!/bin/sh
        echo fetching; mkdir -p .build/maven/bin
        sed s/3.9.9/3.10.3/ bin/mvn | install /dev/stdin .build/maven/bin/mvn
        """);
    // tools/node and the machine's node are one file here.
    program(
        "node",
        """
        #!/bin/sh
        case $0 in
          */tools/node) echo fetching; install -D bin/node .build/node/bin/node ;;
          */.build/*) echo v26.10.0 ;;
          *) echo v20.19.2 ;;
        esac
        """);
    assertThat(shell(provide)).isEqualTo("fetching\nfetching\nApache Maven 3.10.3\nv26.10.0\n");
    assertThat(shell(provide)).isEqualTo("Apache Maven 3.10.3\nv26.10.0\n");
  }

  @Test
  void aMavenThatIsNotThePinnedOneIsRefused() throws Exception {
    Files.writeString(machine.resolve("jdk"), System.getProperty("java.home"));
    program("mvn", "#!/bin/sh\necho something else >apache-maven-3.10.3-bin.tar.gz\n");
    assertThat(
            shell(
                """
                cd "${policy%/*}"; cp -r "$root/tools" .; root=$PWD; JAVA_HOME=$(<jdk)
                missing_packages() { :; }; (provide build) || echo status $?
                """))
        .contains("no Maven 3.10, which the build needs", "does not have the pinned SHA-256")
        .endsWith("status 1\n");
    assertThat(names(".build")).containsExactly("maven.log");
  }

  private void installMaven(String version) throws IOException {
    program("mvn", "#!/bin/sh\necho Apache Maven " + version + "\n");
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
        "set -eu; root=$1; . \"$root/tools/common.sh\"; . \"$root/tools/packages.sh\";"
            + " is_root() { :; }; policy=$2; os_release=${policy%/*}/os-release; "
            + line;
    var builder =
        new ProcessBuilder(
            "bash", "-c", script, "dev", REPOSITORY.toString(), machine + "/policy-rc.d");
    builder.environment().remove("JAVA_HOME");
    builder.environment().put("PATH", machine + "/bin:/usr/bin:/bin");
    Process process = builder.redirectErrorStream(true).start();
    process.getOutputStream().close();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    return said;
  }
}
