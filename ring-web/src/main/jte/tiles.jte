@import io.ringdaemon.web.page.Tile
@import java.util.List
@param List<Tile> tiles
<dl class="tiles" data-key="tiles">
@for(var tile : tiles)
<div><dt>${tile.name()}</dt><dd><bdi>${tile.value()}</bdi><span class="sub ${tile.style()}"><bdi>${tile.note()}</bdi></span></dd></div>
@endfor
</dl>
