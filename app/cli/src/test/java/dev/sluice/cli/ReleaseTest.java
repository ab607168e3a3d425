package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code ./dev release}, and the versions and commits that builds get. */
class ReleaseTest extends SmallCheckout {
  private static final String IDENTIFY = "root=$PWD; . tools/common.sh; . tools/version.sh; ";
  private static final String PLACEHOLDERS =
      "H $Format:%H$\nT $Format:%T$\nct $Format:%ct$\ns $Format:%s$\n";
  private static final String COMMIT = "git commit -q --allow-empty -m change";
  private static final String UNPACK =
      "mkdir -p .build/a && git archive HEAD | /bin/tar -xC .build/a && cd .build/a";

  @BeforeEach
  void commitTheCheckout() throws Exception {
    write("checkout/pom.xml", "<revision>1.9.0-SNAPSHOT</revision>\n");
    write("checkout/.gitignore", ".build\ntarget\n");
    write("checkout/.gitattributes", Files.readString(REPOSITORY.resolve(".gitattributes")));
    write("checkout/packaging/commit", PLACEHOLDERS);
    shell("git init -q; git config user.name test; git config user.email test@example.net");
    shell("git add .; " + COMMIT);
  }

  @Test
  void thisCommitDoesNotTakeTheVersionOfAnEarlierRelease() throws Exception {
    Said said = run(REPOSITORY.resolve("tools/release").toString(), "version");
    assertThat(said.status()).as(said.err()).isZero();
  }

  @Test
  void eachCommitSortsAfterItsParentAndOnlyOneHasTheReleasesVersion() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/dpkg")), "needs dpkg");
    // Packages have had versions of this form.
    List<String> versions = new ArrayList<>(List.of("1.9.0~2735.gfffffff"));
    for (String step :
        List.of(COMMIT, COMMIT, "./dev release commit", COMMIT, "./dev release next 1.10.0")) {
      String version = versionAfter(step);
      shell("/usr/bin/dpkg --compare-versions " + version + " gt " + versions.getLast());
      versions.add(version);
    }
    assertThat(versions.get(3)).isEqualTo("1.9.0");
    assertThat(versionAfter("git checkout -q v1.9.0; git tag -d v1.9.0 >&2")).isEqualTo("1.9.0");
  }

  @Test
  void aChangedReleaseIsNoLongerTheRelease() throws Exception {
    assertThat(versionAfter("./dev release commit; echo >>sluice"))
        .startsWith("1.9.0+")
        .endsWith(".modified");
    assertThat(versionAfter("git tag -d v1.9.0 >&2; git commit -qa --amend --no-edit"))
        .startsWith("1.9.0+");
    assertThat(versionAfter(UNPACK)).startsWith("1.9.0+");
    assertRefused("./dev release next VERSION", "version");
  }

  @Test
  void anArchiveKnowsItsCommitEvenInsideAnotherRepository() throws Exception {
    String hash = shell("git rev-parse HEAD");
    assertThat(versionAfter(UNPACK)).matches("1\\.9\\.0~\\d{14}\\.0\\.g" + hash.substring(0, 9));
    shell("./dev release commit");
    assertThat(shell("cd .build/a; " + IDENTIFY + "source_commit")).isEqualTo(hash);
    assertThat(versionAfter(UNPACK)).isEqualTo("1.9.0");
  }

  @Test
  void aPlainCopyClaimsNeitherACommitNorTheRelease() throws Exception {
    assertThat(versionAfter("./dev release commit; rm -rf .git")).startsWith("1.9.0+");
    assertThat(shell(IDENTIFY + "source_commit")).isEmpty();
  }

  @Test
  void aStartNamesTheCommitThatWasBuilt() throws Exception {
    installEverything();
    String hash = shell("git add .; " + COMMIT + "; git rev-parse HEAD");
    assertThat(dev("build").status()).isZero();
    shell(COMMIT);
    assertThat(run("./sluice", "version").out()).contains(" -Dsluice.commit=" + hash + " ");
  }

  @Test
  void aRefusedStepChangesNothing() throws Exception {
    assertRefused("is no version", "next", "2.0");
    assertRefused("is not higher", "next", "1.9.0");
    assertRefused("./dev release STEP", "commit", "2.0.0");
    program("checkout/.git/hooks/pre-commit", "#!/bin/sh\nexit 1\n");
    assertRefused("git could not commit", "commit");
    shell("git tag v1.9.0");
    assertRefused("already has a tag", "commit");
    assertRefused("the tag v1.9.0 is on a commit of version 1.9.0~", "packages");
    shell("git tag -d v1.9.0; touch app/daemon/src/main/B.java");
    assertRefused("uncommitted changes", "commit");
    assertRefused("uncommitted changes", "packages");
  }

  @Test
  void packagesTakeAnOldJavaOnlyIfTheBuilderAcceptsIt() throws Exception {
    installEverything();
    program("checkout/dev", "#!/bin/sh\necho \"builds despite '$SLUICE_OLD_JAVA'\" >&2; exit 1\n");
    shell("git add .; " + COMMIT);
    LocalDate today = LocalDate.now(ZoneOffset.UTC);

    assertThat(packagesWithJavaOf(today.minusDays(99))).contains("builds despite ''");
    LocalDate old = today.minusDays(101);
    String objection = "Java 25.0.1 was released on " + old + ", more than 100 days ago";
    assertThat(packagesWithJavaOf(old)).contains(objection, "--old-java").doesNotContain("builds");
    assertThat(packagesWithJavaOf(old, "--old-java")).contains("builds despite '" + objection);
  }

  private String packagesWithJavaOf(LocalDate released, String... options) throws Exception {
    write("jdk/release", "JAVA_VERSION=\"25.0.1\"\nJAVA_VERSION_DATE=\"" + released + "\"\n");
    String command = "tools/release packages " + String.join(" ", options);
    return run("bash", "-c", "JAVA_HOME=" + folder + "/jdk " + command).err();
  }

  private void assertRefused(String reason, String... step) throws Exception {
    String state = "git show-ref --head; git status --porcelain";
    String before = shell(state);
    Said said = dev(("release " + String.join(" ", step)).split(" "));
    assertThat(said.status()).isNotZero();
    assertThat(said.err()).contains(reason);
    assertThat(shell(state)).isEqualTo(before);
  }

  private String versionAfter(String commands) throws Exception {
    return shell(commands + "; " + IDENTIFY + "package_version");
  }

  private String shell(String commands) throws Exception {
    Said said = run("bash", "-euc", commands);
    assertThat(said.status()).as("%s: %s", commands, said.err()).isZero();
    return said.out().strip();
  }
}
