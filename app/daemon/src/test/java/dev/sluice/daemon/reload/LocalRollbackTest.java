package dev.sluice.daemon.reload;

import static dev.sluice.daemon.reload.DirectorInFolder.service;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import dev.sluice.api.Failure;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.HostAddress;
import dev.sluice.daemon.history.CopiedFiles;
import dev.sluice.daemon.history.LocalChange;
import dev.sluice.daemon.history.LocalRollback;
import dev.sluice.daemon.history.StagedFiles;
import dev.sluice.linux.Addresses;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The way back on one director, and the errors that previews and results list. */
class LocalRollbackTest {
  private static final String FIRST = service(80, 1, "");
  private static final String SECOND = service(80, 2, "");

  @TempDir Path folder;
  private DirectorInFolder director;
  private Path main;

  /** Returns a cluster block whose only director is this host. Nothing is sent or bound. */
  static String cluster(Path folder) {
    InetAddress own =
        ConfigEnvironment.ofThisHost().hostAddresses().stream()
            .map(HostAddress::address)
            .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
            .findFirst()
            .orElseGet(() -> Assumptions.abort("needs an address that a cluster block can name"));
    return "cluster {\n director lb1 %s\n key %s/sync.key\n}\n"
        .formatted(Addresses.text(own), folder);
  }

  @BeforeEach
  void prepare() throws IOException {
    director = new DirectorInFolder(folder);
    main = director.main;
  }

  private void start(String text) throws Exception {
    Files.writeString(main, text);
    director.start();
  }

  private ReloadAnswer reload(String text, boolean force) throws IOException {
    Files.writeString(main, text);
    return director.reload(force);
  }

  private Object overHttp(String basis) {
    return director.http.run(new Request.Restore("token ci", basis), false).value();
  }

  private List<String> keptEdits() throws IOException {
    try (Stream<Path> files = Files.list(main.getParent())) {
      return files
          .filter(file -> file.toString().contains(".edit-"))
          .map(file -> contentOf(file.toFile()))
          .toList();
    }
  }

  @Test
  void theFileBeforeComesBackAndASecondRollbackUndoesThat() throws Exception {
    start(FIRST);
    director.apply(SECOND);
    ReloadAnswer answer = (ReloadAnswer) overHttp(null);
    assertThat(answer.changes()).singleElement().asString().contains("weight 1 instead of 2");
    assertThat(answer.active()).matches("configuration 1 of \\S+ is active again");
    assertThat(main).hasContent(FIRST);
    assertThat(main.resolveSibling("sluice.conf.previous")).hasContent(SECOND);
    director.rollback(null, false);
    assertThat(main).hasContent(SECOND);
    assertThat(director.store.all().map(StoredRevision::author))
        .containsExactly("alice", "token ci", "bob", "");
    assertThat(director.runtime.directory().toFile().list()).containsExactly("state");
  }

  @Test
  void unloadedEditsAreOnlyDiscardedAndOutliveTheNextRollbacks() throws Exception {
    start(FIRST);
    director.apply(SECOND);
    for (String edit : List.of("# one", "# two")) {
      Files.writeString(main, edit);
      assertThat(director.rollback(null, false).active())
          .contains(
              "configuration 2 of", "stays active", "only the edits", "kept as " + main + ".edit-");
      assertThat(main).hasContent(SECOND);
    }
    director.rollback(null, false);
    assertThat(main).hasContent(FIRST);
    assertThat(keptEdits()).containsExactlyInAnyOrder("# one", "# two");
  }

  @Test
  void aConfirmationBelongsToItsPreview() throws Exception {
    start(FIRST);
    director.apply(SECOND);
    String basis = director.rollback(null, true).basis();
    Files.writeString(main, "# edited");
    assertThat(overHttp(basis)).isEqualTo(Failure.outdatedPreview());
    assertThat(main).hasContent("# edited");
    basis = director.rollback(null, true).basis();
    assertThat(overHttp(basis)).isInstanceOf(ReloadAnswer.class);
    assertThat(overHttp(basis)).as("a double click").isEqualTo(Failure.outdatedPreview());
    assertThat(main).hasContent(SECOND);
  }

  @Test
  void whatIsMissingOrDamagedIsNamed() throws Exception {
    start(FIRST);
    assertThat(((ReloadAnswer) overHttp(null)).reason()).contains("nothing to roll back to");
    assertThatThrownBy(() -> director.rollback(7L, false)).hasMessageContaining("7 is not stored");
    director.apply(SECOND);
    Files.writeString(director.store.folder().resolve("1.json"), "{");
    assertThatThrownBy(() -> director.rollback(null, false)).hasMessageContaining("1 is damaged");
    assertThat(main).hasContent(SECOND);
  }

  @Test
  void aPrivateFileComesBackPrivate() throws Exception {
    Files.createFile(
        main, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    start(FIRST);
    Files.setPosixFilePermissions(main, PosixFilePermissions.fromString("rw-r--r--"));
    reload(SECOND, false);
    director.rollback(1L, false);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(main)))
        .isEqualTo("rw-------");
  }

  @Test
  void aHugeLogAmongTheIncludesIsMovedAwayWithoutBeingRead() throws Exception {
    start("include conf.d/*\n" + FIRST);
    Path log = main.resolveSibling("conf.d/debug.log");
    try (var file = new RandomAccessFile(log.toFile(), "rw")) {
      file.setLength(1L << 30);
    }
    Object inode = Files.getAttribute(log, "unix:ino");
    assertThat(director.reload(false).isApplied()).isFalse();
    assertThat(director.rollback(null, false).active())
        .contains("stays active", ".debug.log.edit-");
    assertThat(log.getParent().toFile().listFiles()).hasSize(1);
    assertThat(Files.getAttribute(log.getParent().toFile().listFiles()[0].toPath(), "unix:ino"))
        .isEqualTo(inode);
  }

  @Test
  void aFileOutsideTheFolderIsNeverRemoved() throws Exception {
    Path other = Files.createDirectory(folder.resolve("other"));
    start("include " + other + "/*.conf\n" + FIRST);
    Path foreign = Files.writeString(other.resolve("a.conf"), service(81, 1, ""));
    reload("include " + other + "/*.conf\n" + SECOND, false);
    ReloadAnswer answer = director.rollback(null, false);
    assertThat(answer.active()).contains(foreign + " stays as it is");
    assertThat(answer.changes()).singleElement().asString().contains("weight 1 instead of 2");
    assertThat(foreign).exists();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "wieght 5",
        "}\nlb_algo wrrr\nreal_server 192.0.2.22 80 {",
        "}\npersistance_timeout 60\nreal_server 192.0.2.22 80 {"
      })
  void aMistakeIsListedAndAClusterRefusesIt(String line) throws Exception {
    start(FIRST);
    Files.writeString(main, service(80, 1, line));
    assertThat(director.reloader.diff(null).newErrors())
        .singleElement()
        .asString()
        .startsWith(main + ":");
    assertThat(director.reload(false).newErrors()).hasSize(1);
    assertThat(director.reload(false).newErrors()).as("no longer new").isEmpty();

    start(cluster(folder) + FIRST);
    ReloadAnswer refused = reload(cluster(folder) + service(80, 1, line), false);
    assertThat(refused.refusal()).contains("sluice reload --force");
    assertThat(refused.newErrors()).hasSize(1);
    director.start();
    assertThat(director.running().loaded().losses()).as("after a restart").isEmpty();
    assertThat(director.reload(true).isApplied()).isTrue();
    assertThat(reload(cluster(folder) + service(80, 2, line), false).isApplied())
        .as("an old error")
        .isTrue();
  }

  @Test
  void aMissingScriptDoesNotBlockACluster() throws Exception {
    start(cluster(folder) + FIRST);
    ReloadAnswer answer =
        reload(
            cluster(folder) + "include none/*.conf\n" + service(80, 1, "notify_up /no/such/script"),
            false);
    assertThat(answer.refusal()).isNull();
    assertThat(answer.newErrors()).singleElement().asString().contains("/no/such/script");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "wieght 5",
        "MISC_CHECK {\nmisc_path /no/such/script\n}",
        "}\ndeny nonsense\nreal_server 192.0.2.22 80 {",
        "TCP_CHECK {"
      })
  void noRollbackIsRefusedForTheErrorsThatItsConfigurationHad(String line) throws Exception {
    String faulty = cluster(folder) + service(80, 1, line);
    start(faulty);
    String check = "MISC_CHECK {\nmisc_path /bin/true\n}";
    assertThat(
            reload(cluster(folder) + service(80, 1, check) + service(81, 1, ""), false).refusal())
        .isNull();
    ReloadAnswer answer = director.rollback(null, false);
    assertThat(answer.refusal()).isNull();
    assertThat(answer.newErrors()).isNotEmpty();
    assertThat(main).hasContent(faulty);
  }

  @Test
  void aWrongAccessListGoesAwayEvenIfTheEarlierFileHasAFault() throws Exception {
    start(service(80, 1, "").replace("lb_kind", "alow 192.0.2.0/24\nlb_kind"));
    var open = director.running().loaded().configuration();
    assertThat(reload(FIRST.replace("lb_kind", "allow 203.0.113.0/24\nlb_kind"), false).refusal())
        .isNull();
    assertThat(director.rollback(null, false).refusal()).isNull();
    assertThat(director.running().loaded().configuration()).isEqualTo(open);
    director.start();
    assertThat(director.running().loaded().configuration()).as("after a restart").isEqualTo(open);
  }

  @Test
  void noNameMakesAnOperatorsFileARollback() throws Exception {
    start(FIRST);
    try (var staged = StagedFiles.named(director.runtime, "/root/previous.conf")) {
      staged.writeMain(service(80, 1, "TCP_CHECK {").getBytes(StandardCharsets.UTF_8));
      assertThat(director.reloader.dryRun(staged.candidate(), false, null).refusal())
          .contains("never closed");
    }
  }

  @Test
  void anEditDuringARollbackStopsIt() throws Exception {
    start(FIRST);
    director.apply(SECOND);
    var rollback = new LocalRollback(director.files(), "alice", false);
    assertThatThrownBy(() -> rollback.run(null, _ -> main.toFile().delete()))
        .hasMessageContaining("was edited meanwhile");
    assertThat(
            director.store.newest().orElseThrow().matches(director.files().running().checksums()))
        .isTrue();
  }

  @Test
  void aRollbackIsRefusedForAScriptThatHasDisappearedSince() throws Exception {
    Path script = Files.writeString(folder.resolve("up.sh"), "#!/bin/sh\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    start(service(80, 1, "MISC_CHECK {\nmisc_path " + script + "\n}"));
    reload(service(80, 1, "MISC_CHECK {\nmisc_path /bin/true\n}"), false);
    Files.delete(script);
    assertThat(director.rollback(null, false).refusal()).contains(script.toString());
  }

  /** Installs a configuration with these referenced files, as a rollout's agent does. */
  private void copy(String text, Map<String, String> files) {
    try (var staged = director.stage(text)) {
      var preview =
          director.http.request(new Request.Preview(staged.candidate(), true), ChangePreview.class);
      var copies = new CopiedFiles(director.files());
      files.forEach((name, contents) ->
          copies.supply(
              List.of(
                  new SuppliedFile(
                      FileText.of(name, contents.getBytes(StandardCharsets.UTF_8), false),
                      "rwxr-xr-x",
                      null,
                      null)),
              preview));
      var file = FileText.of(FileText.MAIN, text.getBytes(StandardCharsets.UTF_8), false);
      new LocalChange(director.files(), staged.candidate(), List.of(file), List.of(), true)
          .install(copies, new StoredRevision.Note("bob", List.of(), copies.history(preview)));
    }
  }

  @Test
  void copiedFilesGoBackAnyNumberOfChangesUnlessTheyHaveChangedSince() throws Exception {
    Path script = main.resolveSibling("up.sh");
    String text = service(80, 1, "notify_up " + script);
    start(FIRST);
    for (String version : List.of("#!/bin/sh\n# a", "#!/bin/sh\n# b", "#!/bin/sh\n# c")) {
      copy(text, Map.of("up.sh", version));
    }
    assertThat(director.rollback(2L, true).changes()).contains(script + " is restored");
    assertThat(script).content().endsWith("c");
    director.rollback(2L, false);
    assertThat(script).content().endsWith("a");
    director.rollback(1L, false);
    assertThat(script).doesNotExist();
    assertThat(director.rollback(3L, false).newErrors()).isEmpty();
    assertThat(script).isExecutable().content().endsWith("b");

    Files.writeString(script, "#!/bin/sh\n# by hand");
    assertThat(director.rollback(2L, false).active()).contains("it has changed since");
    assertThat(script).content().endsWith("by hand");
  }

  @Test
  void theHistoryHoldsNoPrivateKeyAndACertificateStaysWithItsKey() throws Exception {
    Path key = main.resolveSibling("key.pem");
    Path certificate = main.resolveSibling("cert.pem");
    String text = "SSL {\ncertificate %s\nkey %s\n}\n".formatted(certificate, key) + FIRST;
    start(FIRST);
    for (String version : List.of("a", "b", "c")) {
      copy(
          text,
          Map.of(
              "key.pem",
              version + "\n-----END PRIVATE KEY-----",
              "cert.pem",
              version + "\n-----END CERTIFICATE-----"));
    }
    assertThat(director.store.all().flatMap(revision -> revision.copies().stream()))
        .filteredOn(copy -> copy.replaced() != null)
        .extracting(StoredRevision.Copy::name)
        .containsOnly("cert.pem");
    assertThat(director.rollback(2L, false).active())
        .contains(key + " is not rolled back", certificate + " is not rolled back");
    assertThat(certificate).content().startsWith("c");
    director.rollback(3L, false);
    assertThat(List.of(Files.readString(key), Files.readString(certificate)))
        .allMatch(pem -> pem.startsWith("b"));
  }
}
