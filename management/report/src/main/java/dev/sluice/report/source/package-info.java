/** What reports need of the running daemon, which implements it. */
@NullMarked
package dev.sluice.report.source;

import org.jspecify.annotations.NullMarked;
