import ArgumentParser
import Inspection

MartletDump.main()
