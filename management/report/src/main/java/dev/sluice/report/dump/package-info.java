/**
 * Writes keepalived's dump files in keepalived's own formats, so that monitoring tools that send a
 * signal and read these files keep working. {@link KeepalivedDumpWriter} takes a {@link
 * KeepalivedDumpSnapshot} and writes the data, statistics or JSON dump. The other classes format
 * one file, some of its sections, or single values.
 */
@NullMarked
package dev.sluice.report.dump;

import org.jspecify.annotations.NullMarked;
