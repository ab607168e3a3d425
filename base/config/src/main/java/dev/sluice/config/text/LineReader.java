package dev.sluice.config.text;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.KeepalivedCompat;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Files to lines that hold either words, or one brace. Each line goes through the stages in
 * keepalived's order: comment off, conditional {@code @id}, definition, generator, expansion,
 * include, braces apart.
 */
public final class LineReader {
  private final StringPool pool = new StringPool();
  private final Transcript transcript = new Transcript();
  private final ConfigEnvironment environment;
  private final Diagnostics diagnostics;
  private final ConditionalId id;
  private final OtherSiteLines otherSites;
  private ExpandedText expanded = ExpandedText.discarding();
  private final Definitions definitions;
  private final SourceFiles files;
  private final CommentStripper comments;
  private final Deque<Frame> frames = new ArrayDeque<>();
  private final Deque<Residue> residue = new ArrayDeque<>();
  private final Deque<TracedText> pushedBack = new ArrayDeque<>();
  private @Nullable PendingDefinition pending;
  private long generated;
  private int expansionDepth;
  private @Nullable TracedText last;
  private long interpreted;
  private boolean fromOutside;
  private String mainFile = "";
  private SourceText staged =
      new SourceText(
          "",
          "",
          /* directory= */ null,
          /* real= */ null,
          /* includer= */ null,
          /* includedFrom= */ null,
          pool);

  /** Something lines come from. */
  private sealed interface Frame {
    record File(SourceText source) implements Frame {}

    record Lines(Deque<TracedText> lines, SourceText source) implements Frame {}

    record Turns(Generator generator, SourceText source) implements Frame {}
  }

  /** The rest of a line behind a brace. */
  private record Residue(TracedText line, SourceText source) {}

  private record PendingDefinition(String name, List<TracedText> lines) {}

  public LineReader(ConfigEnvironment environment, Diagnostics diagnostics) {
    this.environment = environment;
    this.diagnostics = diagnostics;
    this.id = new ConditionalId(environment.configId());
    this.otherSites = new OtherSiteLines(id, diagnostics);
    this.definitions = new Definitions(environment, id, diagnostics);
    this.files = new SourceFiles(pool, diagnostics);
    this.comments = new CommentStripper(pool, diagnostics);
  }

  /** Looks for included files in a folder that stands for {@code /}. */
  public void includeFrom(Path root) {
    files.includeFrom(root);
  }

  /** Begins with a text. */
  public void open(String name, String text, @Nullable Path directory) {
    mainFile = name;
    frames.push(new Frame.File(files.text(name, text, directory)));
  }

  /**
   * Begins with a text from outside. Its lines skip every stage but comments and braces, so it
   * cannot reach files or the environment, and cannot grow.
   */
  public void openFromOutside(String name, String text) {
    fromOutside = true;
    open(name, text, null);
  }

  /** Whether the text comes from outside, where only the listed keywords are allowed. */
  public boolean isFromOutside() {
    return fromOutside;
  }

  /** Reports something that text from outside may not contain, and reads no further. */
  public void refuse(TextSpan at, String message, String remedy) {
    diagnostics.notAllowed(at, message, remedy);
    frames.clear();
    residue.clear();
    pushedBack.clear();
  }

  /**
   * Begins with a file; false when it cannot be read, which is reported.
   *
   * @param name what diagnostics call it
   * @param place the file whose place it takes, for relative includes; most often itself
   */
  public boolean open(Path file, String name, Path place) {
    mainFile = place.toString();
    SourceText source = files.first(file, name, place);
    if (source == null) {
      return false;
    }
    frames.push(new Frame.File(source));
    return true;
  }

  /**
   * At the end of the text, goes on with {@link ConfigEnvironment#companionOf its companion},
   * unless that was included. Two files that both define what runs are not merged unasked: one is
   * often an old copy of the other.
   *
   * @param complete whether the text has instances or services of its own
   * @return whether there are more lines now
   */
  public boolean openCompanion(boolean complete) {
    Path other = fromOutside ? null : environment.companionOf(mainFile).orElse(null);
    if (other == null || files.read().contains(other)) {
      return false;
    }
    files.read().opening(other);
    if (!KeepalivedCompat.hasSettings(other)) {
      return false;
    }
    if (complete) {
      diagnostics.error(
          null,
          "two-files",
          other + " is not read, because " + mainFile + " has instances or services of its own",
          "nothing of it runs",
          "add 'include " + other + "' to " + mainFile + ", or remove the file if it is outdated");
      return false;
    }
    return open(other, other.toString(), other);
  }

  public ConditionalId id() {
    return id;
  }

  /** Records the lines from here on, for {@link #expanded}. */
  public void recordExpansion() {
    expanded = ExpandedText.recording();
  }

  public ExpandedText expanded() {
    return expanded;
  }

  /** The lines that were read so far. */
  public Transcript transcript() {
    return transcript;
  }

  /** The files that have been opened or looked for. */
  public FilesRead filesRead() {
    return files.read();
  }

  /** {@code random_seed}. */
  public void seed(long seed) {
    definitions.seed(seed);
  }

  /** {@code include_check}: what a plain {@code include} insists on from here. */
  public void includeCheck(boolean read, boolean match, boolean wildcardMatch, boolean braceMatch) {
    files.includeCheck(new Includes.Strictness(read, match, wildcardMatch, braceMatch));
  }

  /** The line that was given last; for messages about the end of the text. */
  public @Nullable TracedText last() {
    return last;
  }

  /**
   * Where whole lines of a file come next; null in the middle of a line and in what a definition
   * stands for.
   */
  public BlockLines.@Nullable Place place() {
    return pushedBack.isEmpty()
            && residue.isEmpty()
            && pending == null
            && frames.peek() instanceof Frame.File(SourceText source)
        ? new BlockLines.Place(source, source.nextLine(), source.lineNumber(), interpreted)
        : null;
  }

  /** Gives a line back: it is the next one again. */
  public void pushBack(TracedText line) {
    pushedBack.push(line);
  }

  public static boolean isOpen(TracedText line) {
    return line.length() == 1 && line.charAt(0) == '{';
  }

  public static boolean isClose(TracedText line) {
    return line.length() == 1 && line.charAt(0) == '}';
  }

  /** The next line: never blank, either words or one brace. Null at the end. */
  public @Nullable TracedText next() {
    TracedText given = pushedBack.poll();
    if (given != null) {
      return given;
    }
    TracedText line = nextWhole();
    if (line == null) {
      return null;
    }
    line = splitBraces(line);
    last = line;
    expanded.read(line);
    return line;
  }

  /** Cuts at the first brace outside double quotes; what follows is the next line. */
  private TracedText splitBraces(TracedText line) {
    String text = line.text();
    int brace = firstBrace(text, 0);
    if (brace < 0) {
      return line;
    }
    if (brace > 0 && text.charAt(brace) == '{' && text.charAt(brace - 1) == '$') {
      undefined(line, brace);
    }
    int cut = brace == 0 ? 1 : brace;
    if (cut < text.length()) {
      TracedText rest = line.stripped(cut, text.length());
      if (!rest.isEmpty()) {
        residue.push(new Residue(rest, staged));
      }
    }
    return line.stripped(0, cut);
  }

  /** {@code ${NAME}} that nothing defines: its brace counts as a brace, as in the original. */
  private void undefined(TracedText line, int brace) {
    int end = line.text().indexOf('}', brace);
    if (end < 0) {
      return;
    }
    TextSpan at = new TextSpan(line, brace - 1, end + 1);
    diagnostics.stray(StrayCharacters.UNDEFINED, at);
    diagnostics.error(
        at, "undefined-name", "", "keepalived takes the brace for the start of a block", "");
  }

  /** The next brace outside double quotes; -1: none. */
  static int firstBrace(String text, int from) {
    for (int i = from; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '{' || c == '}') {
        return i;
      }
      if (c == '"') {
        i = text.indexOf('"', i + 1);
        if (i < 0) {
          return -1;
        }
      }
    }
    return -1;
  }

  /** The next line after all stages but the braces. */
  private @Nullable TracedText nextWhole() {
    while (true) {
      Residue behind = residue.poll();
      if (behind != null) {
        // The rest of a line behind a brace goes through the stages as a line of its own.
        staged = behind.source();
        TracedText ready = stages(behind.line(), behind.source());
        if (ready != null) {
          return ready;
        }
        continue;
      }
      Frame frame = frames.peek();
      if (frame == null) {
        otherSites.end();
        return null;
      }
      TracedText line = raw(frame);
      if (line == null) {
        continue; // The frame was at its end and has been taken off.
      }
      if (pending != null) {
        continueDefinition(line);
        continue;
      }
      staged = sourceOf(frame);
      long before = interpreted;
      TracedText ready = line.isEmpty() ? null : stages(line, staged);
      if (frame instanceof Frame.File && interpreted == before) {
        transcript.addFrom(staged);
      } else if (ready != null) {
        transcript.add(ready.text());
      }
      if (ready != null) {
        return ready;
      }
    }
  }

  private static SourceText sourceOf(Frame frame) {
    return switch (frame) {
      case Frame.File(SourceText source) -> source;
      case Frame.Lines(Deque<TracedText> _, SourceText source) -> source;
      case Frame.Turns(Generator _, SourceText source) -> source;
    };
  }

  private @Nullable TracedText raw(Frame frame) {
    return switch (frame) {
      case Frame.File(SourceText source) -> {
        if (!source.advance()) {
          frames.pop();
          yield null;
        }
        TracedText line = comments.strip(source);
        boolean continued =
            comments.continues()
                && (pending != null || Definitions.definedNameLength(line.text()) > 0);
        yield continued ? continued(line) : line;
      }
      case Frame.Lines(Deque<TracedText> lines, SourceText _) -> generated(lines.poll());
      case Frame.Turns(Generator generator, SourceText _) -> generated(generator.next(definitions));
    };
  }

  private static TracedText continued(TracedText line) {
    Origin end = line.originAt(line.length());
    return new TracedText.Builder().append(line).append(TracedText.literal("\\", end)).build(end);
  }

  private @Nullable TracedText generated(@Nullable TracedText line) {
    if (line == null) {
      frames.pop();
      expansionDepth--;
      return null;
    }
    if (++generated > ExpansionLimits.GENERATED_LINES) {
      diagnostics.error(
          TextSpan.all(line),
          "too-many-lines",
          "definitions and generators produced more than "
              + ExpansionLimits.GENERATED_LINES
              + " lines",
          "nothing more is generated",
          "a definition must not contain itself");
      dropExpansions();
      return null;
    }
    return line;
  }

  private void dropExpansions() {
    frames.removeIf(frame -> !(frame instanceof Frame.File));
    expansionDepth = 0;
  }

  private void continueDefinition(TracedText line) {
    PendingDefinition open = pending;
    if (open == null) {
      return;
    }
    String text = line.text();
    boolean more = text.endsWith("\\");
    TracedText content = more ? line.substring(0, text.length() - 1).strip() : line;
    if (!content.isEmpty()) {
      open.lines().add(content);
    }
    if (!more || open.lines().size() > ExpansionLimits.LINES_PER_GENERATOR) {
      pending = null;
      definitions.define(new Definitions.Definition(open.name(), open.lines(), true));
    }
  }

  /** Everything between the raw line and its braces; null when nothing is left to be read. */
  private @Nullable TracedText stages(TracedText raw, SourceText source) {
    if (fromOutside) {
      return literal(raw, source);
    }
    TracedText line = raw;
    if (otherSites.isDropping()) {
      interpreted++;
      line = otherSites.filter(line);
    }
    for (int round = 0; round < ExpansionLimits.EXPANSION_DEPTH; round++) {
      if (line.isEmpty()) {
        return null;
      }
      if (line.charAt(0) == '@') {
        interpreted++;
        line = conditional(line);
        if (line.isEmpty()) {
          return null;
        }
      }
      if (line.charAt(0) == '$') {
        int name = Definitions.definedNameLength(line.text());
        if (name > 0) {
          interpreted++;
          define(line, name);
          return null;
        }
      }
      if (Generator.opens(line.text())) {
        interpreted++;
        generate(line, source);
        return null;
      }
      if (line.text().indexOf('$') >= 0) {
        interpreted++;
        Definitions.Expansion expansion = definitions.expand(line, source);
        if (expansion.changed()) {
          push(new Frame.Lines(new ArrayDeque<>(expansion.more()), source), line);
          line = CommentStripper.uncommented(expansion.text());
          if (!line.isEmpty() && "@~$".indexOf(line.charAt(0)) >= 0) {
            continue;
          }
        }
      }
      return line.isEmpty() || include(line, source) ? null : line;
    }
    return null;
  }

  /**
   * A line from outside. What a file would interpret is refused rather than taken literally, so an
   * accepted block means the same when it is copied into a file.
   */
  private @Nullable TracedText literal(TracedText line, SourceText source) {
    String construct = construct(line.text(), source);
    if (construct == null) {
      return line;
    }
    refuse(
        TextSpan.all(line),
        construct + " are only allowed in the configuration file",
        "send the resulting lines instead");
    return null;
  }

  /** The kind of construct that a file would interpret in this line; null: none. */
  private @Nullable String construct(String line, SourceText source) {
    if (line.charAt(0) == '@') {
      return "conditional lines";
    }
    if (Generator.opens(line)) {
      return "~SEQ and ~LST";
    }
    if (line.charAt(0) == '$' || definitions.isUsedIn(line, source)) {
      return "variables";
    }
    return Includes.variant(line.split("[ \t\"]", 2)[0]) == null ? null : "includes";
  }

  private void push(Frame frame, TracedText cause) {
    if (frame instanceof Frame.Lines lines && lines.lines().isEmpty()) {
      return;
    }
    if (++expansionDepth > ExpansionLimits.EXPANSION_DEPTH) {
      diagnostics.error(
          TextSpan.all(cause),
          "expansion-too-deep",
          "definitions or generators contain one another more than "
              + ExpansionLimits.EXPANSION_DEPTH
              + " deep",
          "what they would still produce is dropped",
          "a definition must not contain itself");
      dropExpansions();
      return;
    }
    frames.push(frame);
  }

  /** {@code @id text}, {@code @^id text}; the id {@code sluice} is always ours. */
  private TracedText conditional(TracedText line) {
    Condition condition = Condition.of(line.text());
    if (condition == null) {
      return line.substring(0, 0);
    }
    if (id.applies(condition, new TextSpan(line, 0, condition.length()))) {
      return condition.strip(line);
    }
    return id.namesSite(condition) ? otherSites.begin(condition, line) : line.substring(0, 0);
  }

  private void define(TracedText line, int nameLength) {
    String name = line.text().substring(1, 1 + nameLength);
    TracedText value = line.substring(nameLength + 2).strip();
    if (value.text().endsWith("\\")) {
      List<TracedText> lines = new ArrayList<>();
      TracedText first = value.substring(0, value.length() - 1).strip();
      if (!first.isEmpty()) {
        lines.add(first);
      }
      pending = new PendingDefinition(name, lines);
    } else {
      definitions.define(new Definitions.Definition(name, List.of(value), false));
    }
  }

  private void generate(TracedText line, SourceText source) {
    Generator generator = Generator.parse(line, definitions, source, diagnostics);
    if (generator != null) {
      push(new Frame.Turns(generator, source), line);
    }
  }

  /** Whether the line is an include; its files are read next. */
  private boolean include(TracedText line, SourceText source) {
    List<SourceText> included = files.include(line, source);
    if (included == null) {
      return false;
    }
    interpreted++;
    for (SourceText file : included.reversed()) {
      frames.push(new Frame.File(file));
    }
    return true;
  }
}
