/** The traffic of the last hour, for those who look later. */
@NullMarked
package dev.sluice.report.history;

import org.jspecify.annotations.NullMarked;
