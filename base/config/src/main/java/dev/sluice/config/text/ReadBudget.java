package dev.sluice.config.text;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.service.ServiceMemory;
import dev.sluice.linux.HeapLimit;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the heap that a configuration will need while it is being parsed, and stops before the
 * heap is full. The sum depends only on the text, so a start gives the same verdict as a reload.
 *
 * <p>When the budget is used up, as little as possible is left out. If one included file has taken
 * much of it, the parse is repeated without that file. Otherwise the further services and servers
 * are skipped. If even the other lines do not fit, there is no configuration.
 */
public final class ReadBudget {
  /** What the operator can do about a configuration that does not fit. */
  public static final String REMEDY = "make it smaller, or give the director more memory";

  private static final int WORD_BYTES = 40;
  private static final int LIST_LINE_BYTES = 600;
  private static final int NESTED_BLOCK_BYTES = 200;
  private static final int EXPANDED_LINE_BYTES = 300;

  /** A text is held by the running configuration, by the new one, and for rollbacks. */
  private static final int BYTES_PER_CHARACTER = 3;

  /** Each skipped file costs another parse. */
  private static final int MAX_SKIPPED_FILES = 3;

  private final HeapLimit heap;
  private final long limit;
  private final Set<String> skippedFiles;
  private final DiagnosticCollector diagnostics;
  private Supplier<@Nullable SourceFileCursor> currentFile = () -> null;
  private @Nullable SourceFileCursor largestInclude;
  private long used;
  private boolean skipsServices;

  /** Ends a parse whose budget is used up. */
  public static final class ExhaustedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String include;

    private ExhaustedException(@Nullable String include) {
      super(null, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
      this.include = include;
    }

    /** Returns the included file that the next parse should skip, or null if none is to blame. */
    public @Nullable String include() {
      return include;
    }
  }

  /**
   * Creates the budget of one parse.
   *
   * @param skippedFiles the included files that have ended earlier attempts
   */
  public ReadBudget(HeapLimit heap, Set<String> skippedFiles, DiagnosticCollector diagnostics) {
    this.heap = heap;
    this.limit = heap.serviceBytes();
    this.skippedFiles = skippedFiles;
    this.diagnostics = diagnostics;
  }

  void follow(Supplier<@Nullable SourceFileCursor> file) {
    currentFile = file;
  }

  HeapLimit heap() {
    return heap;
  }

  boolean skips(String include) {
    return skippedFiles.contains(include);
  }

  /** Returns the sum so far. */
  public long used() {
    return used;
  }

  /** Returns whether this much more fits. */
  public boolean fits(long bytes) {
    return used + bytes <= limit;
  }

  /** Returns whether another service or server may begin, and reports the first that may not. */
  public boolean admits(TextSpan header) {
    if (!skipsServices && !fits(0)) {
      skipsServices = true;
      diagnostics.error(
          header,
          LoadResult.TOO_LARGE,
          "the services and servers from this line on do not fit into " + heap.describe(),
          "a reload refuses the file, and a start leaves them out",
          REMEDY);
    }
    return !skipsServices;
  }

  /** Words the fact that something is above this budget. */
  public String doesNotFit(String subject) {
    return subject + " does not fit into " + heap.describe();
  }

  /** Charges for a line that the parser understands, which may be an entry of a list. */
  public void chargeLine(int words, boolean ofList) {
    charge((long) words * WORD_BYTES + (ofList ? LIST_LINE_BYTES : 0));
  }

  /** Charges for a block. Each block of the top level counts as a service. */
  public void chargeBlock(int depth) {
    charge(depth == 0 ? ServiceMemory.SERVICE_BYTES : NESTED_BLOCK_BYTES);
  }

  /** Charges for a line that is kept apart from its file's text, such as a variable's value. */
  void chargeCopy(TracedText line) {
    charge(EXPANDED_LINE_BYTES + (long) BYTES_PER_CHARACTER * line.length());
  }

  void chargeText(SourceFileCursor file) {
    charge(file, (long) BYTES_PER_CHARACTER * file.characters().length());
  }

  /** Charges the file that is being read. */
  public void charge(long bytes) {
    charge(currentFile.get(), bytes);
  }

  private void charge(@Nullable SourceFileCursor file, long bytes) {
    used += bytes;
    if (file != null && file.includedFrom() != null) {
      file.heapBytes += bytes;
      if (largestInclude == null || file.heapBytes > largestInclude.heapBytes) {
        largestInclude = file;
      }
    }
    if (fits(0)) {
      return;
    }
    SourceFileCursor blamed =
        isLarge(file) ? file : isLarge(largestInclude) ? largestInclude : null;
    if (blamed != null && !skipsServices && skippedFiles.size() < MAX_SKIPPED_FILES) {
      throw new ExhaustedException(blamed.name());
    }
    // The margin is for the blocks that follow the skipped services, such as VRRP instances.
    if (used > limit + limit / 8) {
      throw new ExhaustedException(null);
    }
  }

  private boolean isLarge(@Nullable SourceFileCursor include) {
    return include != null && include.heapBytes > limit / 4;
  }
}
