@NullMarked
package dev.sluice.report.history;

import org.jspecify.annotations.NullMarked;
