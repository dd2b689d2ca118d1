await NodeLoad.start()
