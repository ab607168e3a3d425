/** The commands that move addresses to other directors. */
@NullMarked
package dev.sluice.cli.handover;

import org.jspecify.annotations.NullMarked;
