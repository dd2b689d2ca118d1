// SwiftPM needs one source file in each target.
