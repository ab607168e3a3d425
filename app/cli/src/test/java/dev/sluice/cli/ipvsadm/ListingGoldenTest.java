package dev.sluice.cli.ipvsadm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Listings and saves byte for byte, made from the rules that made the originals. */
@Tag("golden")
class ListingGoldenTest {
  /** Every recording of the static table, whatever is there: 10 to 39 (their README). */
  @TestFactory
  Stream<DynamicTest> tableListingsMatch() {
    return Recordings.names("[123]").stream()
        .filter(name -> !Recordings.read(name + ".txt").ofDaemons())
        .map(name -> DynamicTest.dynamicTest(name, () -> replay(name, Tables.recorded())));
  }

  @TestFactory
  Stream<DynamicTest> emptyListingsMatch() {
    return Recordings.names("0").stream()
        .map(name -> DynamicTest.dynamicTest(name, () -> replay(name, new MemoryTable())));
  }

  private static void replay(String name, IpvsAccess table) {
    Recordings.Recording recording = Recordings.read(name + ".txt");
    boolean kernelsOrder = recording.words().contains("--nosort");
    expect(recording, kernelsOrder ? Tables.inOrder(table, recording.output()) : table);
  }

  /** One after the other, as they were recorded: first beside services of both families. */
  @TestFactory
  Stream<DynamicTest> daemonListingsMatch() {
    var table = new MemoryTable();
    return Recordings.names("3").stream()
        .filter(name -> Recordings.read(name + ".txt").ofDaemons())
        .map(name ->
            DynamicTest.dynamicTest(
                name, () -> replay(name, name.startsWith("36") ? Tables.recorded() : table)));
  }

  private static void expect(Recordings.Recording recording, IpvsAccess table) {
    Run run = Run.of(table, recording.words());
    assertThat(run.out() + run.err()).isEqualTo(recording.output());
    assertThat(run.exitCode()).isEqualTo(recording.exitCode());
  }
}
