package dev.sluice.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.SuppliedFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of {@code --copy} as a part of a change and of its rollback. */
class CopiedFilesTest extends RolloutRig {
  private static final String SCRIPT = "check.sh";
  private static final String PEM = "\n-----END CERTIFICATE-----";

  @TempDir Path folder;
  private List<String> copies = List.of();
  private List<String> vrrpKeys = List.of();

  @Override
  RolloutOptions options() {
    return new RolloutOptions(
        force,
        skipped,
        dryRun,
        allowedLosses,
        watch,
        eachSite,
        false,
        copies,
        CommandWording.PLAIN,
        "alice");
  }

  /** Every configuration names these files, and {@link #C} also names "extra". */
  @BeforeEach
  void nameFiles() throws IOException {
    Files.writeString(folder.resolve("new.conf"), "");
    for (FakeMachine machine : machines) {
      machine.inspections =
          next -> {
            Set<String> names = new TreeSet<>(Set.of(SCRIPT, "cert", "key"));
            names.addAll(next.equals(C) ? Set.of("extra") : Set.of());
            var references =
                names.stream()
                    .map(n ->
                        new Inspection.Reference(
                            n, false, machine.referenced.containsKey(n), true, false))
                    .toList();
            return new Inspection(
                List.of(), List.of(), List.of(), List.of(), references, vrrpKeys, 0);
          };
      put(machine, SCRIPT, "old");
    }
  }

  private static void put(FakeMachine machine, String name, String text) {
    machine.referenced.put(
        name, new SuppliedFile(FakeMachine.text(name, text), "rw-------", null, null));
  }

  private RolloutAnswer copy(Map<String, String> files, Map<String, String> copied) {
    copied.forEach((name, text) -> {
      try {
        Files.writeString(folder.resolve(name), text);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
    copies = List.copyOf(copied.keySet());
    var origin =
        new RolloutFileOrigin(null, null, Long.MAX_VALUE, folder.resolve("new.conf"), null, null);
    try {
      return run(
          new RolloutGoal.Apply("new.conf", FakeMachine.set(files), Map.of(), null, origin),
          MEMBERS);
    } finally {
      copies = List.of();
    }
  }

  private List<String> texts(String name) {
    return machines.stream()
        .map(machine -> machine.referenced.get(name))
        .map(
            file -> file == null ? "none" : new String(file.text().bytes(), StandardCharsets.UTF_8))
        .toList();
  }

  @Test
  void aRollbackUndoesTheCopyAloneAndOnlyOnce() {
    put(lb(2), SCRIPT, "own");
    apply(B);
    copy(B, Map.of(SCRIPT, "new"));
    assertThat(lb(1).replacedInOffer).containsExactly(SCRIPT);
    assertThat(printed).anyMatch(line -> line.startsWith("warning: lb2: --copy check.sh replaces"));

    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertThat(texts(SCRIPT)).containsExactly("old", "own", "old");
    assertThat(rollback().result()).isEqualTo(RolloutResult.NOTHING_TO_ROLL_BACK);
    assertAllHave(B);
    assertThat(machines).allMatch(machine -> machine.previous.isEmpty());
  }

  @Test
  void aRepeatedCommandAndAFailedTrialKeepWhatARollbackNeeds() {
    copy(B, Map.of(SCRIPT, "new"));
    copy(B, Map.of(SCRIPT, "new"));
    assertThat(copy(DEAD, Map.of(SCRIPT, "bad")).result()).isEqualTo(RolloutResult.ROLLED_BACK);
    rollback();
    assertAllHave(A);
    assertThat(texts(SCRIPT)).containsOnly("old");
  }

  @Test
  void aCopyToASkippedDirectorCompletesTheChange() {
    apply(B);
    skipped = List.of("lb3");
    copy(B, Map.of(SCRIPT, "new"));
    skipped = List.of();
    copy(B, Map.of(SCRIPT, "new"));
    rollback();
    assertAllHave(B);
    assertThat(texts(SCRIPT)).containsOnly("old");
  }

  @Test
  void catchingUpWithoutTheOptionBringsTheMissedCopies() {
    apply(B);
    skipped = List.of("lb3");
    copy(B, Map.of(SCRIPT, "new", "key", "secret"));
    skipped = List.of();
    apply(B);
    assertThat(texts(SCRIPT)).containsOnly("new");
    assertThat(texts("key")).containsOnly("secret");
    rollback();
    assertAllHave(B);
    assertThat(texts(SCRIPT)).containsOnly("old");
  }

  @Test
  void catchingUpKeepsADirectorsOwnVersionAndBringsNoUndoneCopy() {
    put(lb(2), SCRIPT, "own");
    skipped = List.of("lb2");
    copy(B, Map.of(SCRIPT, "new"));
    skipped = List.of();
    apply(B);
    assertThat(texts(SCRIPT)).containsExactly("new", "own", "new");

    skipped = List.of("lb3");
    copy(B, Map.of(SCRIPT, "bad"));
    rollback();
    skipped = List.of();
    apply(B);
    assertThat(texts(SCRIPT)).containsExactly("new", "own", "new");
  }

  @Test
  void aCopyIsAChangeOfItsOwnAlthoughADirectorIsBehind() {
    skipped = List.of("lb3");
    apply(B);
    skipped = List.of();
    copy(B, Map.of(SCRIPT, "new"));
    rollback();
    assertAllHave(B);
    assertThat(texts(SCRIPT)).containsOnly("old");
  }

  @Test
  void anAddedKeyStaysWithItsRenewedCertificate() {
    copy(C, Map.of("cert", "2" + PEM, "extra", "key" + PEM));
    put(lb(1), "cert", "3" + PEM);
    rollback();
    assertThat(texts("extra")).containsExactly("key" + PEM, "none", "none");
  }

  @Test
  void repeatingACopyAfterItsRollbackGetsAWarning() {
    copy(B, Map.of(SCRIPT, "new"));
    rollback();
    assertThat(printed).noneMatch(line -> line.startsWith("warning"));
    copy(B, Map.of(SCRIPT, "new"));
    assertThat(printed)
        .contains("warning: lb1: --copy check.sh undoes the last change of that file");
  }

  @Test
  void theNextChangeDropsTheOldVersions() {
    copy(B, Map.of(SCRIPT, "new"));
    apply(C);
    assertThat(machines).allMatch(machine -> machine.previous.isEmpty());
    rollback();
    assertAllHave(B);
    assertThat(texts(SCRIPT)).containsOnly("new");
  }

  @Test
  void aRenewedCertificateStaysWithItsKey() {
    machines.forEach(m -> List.of("cert", "key").forEach(name -> put(m, name, "1" + PEM)));
    copy(B, Map.of(SCRIPT, "new", "cert", "2" + PEM, "key", "2" + PEM));
    put(lb(1), "cert", "3" + PEM);
    assertThat(rollback().result()).isEqualTo(RolloutResult.DONE);
    assertThat(texts(SCRIPT)).containsOnly("old");
    assertThat(texts("cert")).containsExactly("3" + PEM, "1" + PEM, "1" + PEM);
    assertThat(texts("key")).containsExactly("2" + PEM, "1" + PEM, "1" + PEM);
    assertThat(printed)
        .contains(
            "lb1: warning: /etc/cert is not rolled back, because it has changed since; the old contents are in .cert.previous");
  }

  @Test
  void anAddedFileGoesUnlessTheOldConfigurationNamesIt() {
    copy(C, Map.of("extra", "secret", "cert", "1"));
    rollback();
    assertThat(texts("extra")).containsOnly("none");
    assertThat(texts("cert")).containsOnly("1");
  }

  @Test
  void aKeyThatAuthenticatesAdvertsIsNotRolledBack() {
    vrrpKeys = List.of("/etc/key");
    put(lb(1), "key", "right");
    put(lb(2), "key", "wrong");
    copy(B, Map.of("key", "right"));
    rollback();
    assertThat(texts("key")).containsOnly("right");
  }

  @Test
  void anOldCopyOfAFileGetsAWarning() {
    copy(B, Map.of(SCRIPT, "new"));
    copy(B, Map.of(SCRIPT, "old"));
    assertThat(printed)
        .contains("warning: lb1: --copy check.sh undoes the last change of that file");
  }

  @Test
  void aScriptThatCannotRunFailsItsTrial() {
    var working = lb(2).inspections;
    var fault = new Inspection.Fault("id", "its interpreter is missing", false, true);
    lb(2).inspections =
        next ->
            texts(SCRIPT).get(1).equals("old")
                ? working.apply(next)
                : new Inspection(
                    List.of(fault), List.of(), List.of(), List.of(), List.of(), List.of(), 0);
    assertThat(copy(A, Map.of(SCRIPT, "new")).reasons())
        .contains("lb2: its interpreter is missing");
    assertThat(texts(SCRIPT)).containsOnly("old");
  }
}
