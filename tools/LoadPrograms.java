import dev.sluice.linux.SyscallException;
import java.util.Map;
import dev.sluice.plane.xdp.layout.BpfTableFactory;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfProgram.ProgramInfo;
import dev.sluice.plane.xdp.maps.BpfObjectVariant;
import dev.sluice.plane.xdp.maps.BpfObjects;
import dev.sluice.plane.xdp.maps.CpuArchitecture;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.PlanePrograms.Part;
import dev.sluice.plane.xdp.options.PlaneOptions;
import dev.sluice.plane.xdp.options.XdpMode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;

/**
 * Loads every BPF program on the class path as the daemon would, with both forms of tables, and
 * prints the verifier's steps. It attaches and pins nothing. {@code tools/load-programs} starts it,
 * and explains the exit status. The argument is the processor, as {@code uname -m} names it.
 */
final class LoadPrograms {
  private static final int REFUSED = 1;
  private static final int CANNOT_TELL = 3;

  /** These call functions that a kernel may lack, and the daemon forwards without them. */
  private static final EnumSet<Part> OPTIONAL =
      EnumSet.of(Part.TRACKED_XDP, Part.TRACKED_TC, Part.PROXY_XDP, Part.PROXY_TC, Part.REPLAY_XDP);

  private static final List<String> MISSING_FUNCTION =
      List.of("invalid func unknown#", "unknown func ", "(func ksym)");

  public static void main(String[] arguments) throws IOException {
    CpuArchitecture machine = CpuArchitecture.of(arguments[0].replace("x86_64", "amd64"));
    int status = 0;
    for (boolean singleValues : List.of(true, false)) {
      String subject =
          "%s for %s%s on Linux %s"
              .formatted(
                  compiler(),
                  arguments[0],
                  singleValues ? "" : " with SMALL_VALUES",
                  System.getProperty("os.version"));
      try {
        if (singleValues && !BpfTableFactory.canUseSingleValues(Map.of())) {
          System.out.println("  " + subject + ": left out, because map values are limited to 4 MB");
          continue;
        }
        System.out.println("ok  " + subject + ": " + load(machine, singleValues));
      } catch (BpfException | SyscallException e) {
        if (!(e instanceof BpfException load && load.log().contains("PROG LOAD LOG"))) {
          System.out.println("  " + e.getMessage().lines().findFirst().orElseThrow());
          System.exit(CANNOT_TELL);
        }
        System.out.println("FAILED  " + subject + ": " + e.getMessage());
        // A kernel without large map values may refuse the programs of a good build, too.
        status = BpfTableFactory.canUseSingleValues(Map.of()) ? REFUSED : CANNOT_TELL;
      }
    }
    System.exit(status);
  }

  /** Loads the programs of one variant, and returns a summary. */
  private static String load(CpuArchitecture machine, boolean singleValues) {
    PlaneOptions options = PlaneOptions.of(Path.of("/"), XdpMode.AUTO, List.of()).withFullNat(true);
    var variant = new BpfObjectVariant(machine, singleValues, false);
    try (PlaneMaps maps =
        PlaneMaps.load(PlaneMaps.sizes(options), variant, Set.of(Part.CLOCK), false)) {
      maps.programs().ensureLoaded(EnumSet.complementOf(OPTIONAL));
      Set<Part> lacking = EnumSet.noneOf(Part.class);
      for (Part part : OPTIONAL) {
        try {
          maps.programs().ensureLoaded(EnumSet.of(part));
        } catch (BpfException e) {
          if (MISSING_FUNCTION.stream().noneMatch(e.log()::contains)) {
            throw e;
          }
          lacking.add(part);
        }
      }
      String omitted = lacking.isEmpty() ? "" : "; the kernel lacks the functions for " + lacking;
      List<ProgramInfo> programs = maps.programs().infos();
      ProgramInfo largest =
          programs.stream()
              .max(Comparator.comparingInt(ProgramInfo::verifiedInstructions))
              .orElseThrow();
      return "%d programs, at most %,d steps (%s)%s"
          .formatted(programs.size(), largest.verifiedInstructions(), largest.name(), omitted);
    }
  }

  private static String compiler() throws IOException {
    Properties properties = new Properties();
    try (InputStream in =
        BpfObjects.class.getResourceAsStream("/dev/sluice/plane/xdp/bpf/compiler.properties")) {
      properties.load(in);
    }
    return properties.getProperty("compiler");
  }
}
