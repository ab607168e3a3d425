/** Commands of scripts: who may run them, and whether they can run. */
@NullMarked
package dev.sluice.config.read.script;

import org.jspecify.annotations.NullMarked;
