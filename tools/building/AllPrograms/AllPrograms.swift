// Empty: this target only depends on programs, so that one run of SwiftPM builds them together.
